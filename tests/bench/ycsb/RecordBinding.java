package ashlar.ycsb;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.atomic.AtomicInteger;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

/**
 * A YCSB binding that stores each record as one value. Both stores use it, so they receive the same requests with the same bytes.
 *
 * <p>YCSB creates an instance for each thread. The instances share one client, which the last of them closes.
 */
public abstract class RecordBinding extends DB {
  /** The client of a store, for the table that the property {@code table} names. It must be thread-safe. */
  protected interface Client {
    /** Returns null if the key has no value. */
    byte[] get(String key);

    void put(String key, byte[] value);

    void remove(String key);

    void close();
  }

  /** This is longer than the servers' timeouts, so that a client does not give up on a request that can still succeed. */
  protected static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(12);

  private static final int LOGGED_FAILURES_MAX = 20;
  private static final AtomicInteger failures = new AtomicInteger();
  private static Client shared;
  private static int users;

  private Client client;
  private boolean writesAllFields;

  protected RecordBinding() {}

  protected abstract Client connect(Properties properties, String table) throws DBException;

  protected static String required(Properties properties, String name) throws DBException {
    String value = properties.getProperty(name);
    if (value == null) {
      throw new DBException("the property " + name + " is required");
    }
    return value;
  }

  @Override
  public final void init() throws DBException {
    writesAllFields = Boolean.parseBoolean(getProperties().getProperty("writeallfields"));
    synchronized (RecordBinding.class) {
      if (users == 0) {
        try {
          shared = connect(getProperties(), getProperties().getProperty("table", "usertable"));
        } catch (RuntimeException e) {
          throw new DBException("cannot connect: " + e.getMessage(), e);
        }
      }
      users++;
      client = shared;
    }
  }

  @Override
  public final void cleanup() {
    synchronized (RecordBinding.class) {
      if (client != null && --users == 0) {
        shared.close();
      }
      client = null;
    }
  }

  @Override
  public final Status read(String table, String key, Set<String> fields, Map<String, ByteIterator> result) {
    byte[] value;
    try {
      value = client.get(key);
    } catch (RuntimeException e) {
      return failed("read", key, e);
    }
    if (value == null) {
      return Status.NOT_FOUND;
    }
    // YCSB verifies only the fields that it is given, so it would not notice a missing one.
    if (!decode(value, result) || (fields != null && !result.keySet().containsAll(fields))) {
      result.clear();
      return Status.UNEXPECTED_STATE;
    }
    if (fields != null) {
      result.keySet().retainAll(fields);
    }
    return Status.OK;
  }

  @Override
  public final Status insert(String table, String key, Map<String, ByteIterator> values) {
    try {
      client.put(key, encode(values));
      return Status.OK;
    } catch (RuntimeException e) {
      // YCSB retries an insert with the same iterators, which would otherwise yield empty fields.
      values.values().forEach(ByteIterator::reset);
      return failed("write", key, e);
    }
  }

  /** Without {@code writeallfields}, this reads the record and writes it back, which is not atomic. */
  @Override
  public final Status update(String table, String key, Map<String, ByteIterator> values) {
    if (writesAllFields) {
      return insert(table, key, values);
    }
    Map<String, ByteIterator> record = new HashMap<>();
    Status status = read(table, key, null, record);
    record.putAll(values);
    return status.isOk() ? insert(table, key, record) : status;
  }

  @Override
  public final Status delete(String table, String key) {
    try {
      client.remove(key);
      return Status.OK;
    } catch (RuntimeException e) {
      return failed("delete", key, e);
    }
  }

  /** Workload E scans keys in order, which a table with a hash partitioner cannot do. */
  @Override
  public final Status scan(String table, String start, int count, Set<String> fields, Vector<HashMap<String, ByteIterator>> result) {
    return Status.NOT_IMPLEMENTED;
  }

  private static Status failed(String operation, String key, RuntimeException cause) {
    if (failures.incrementAndGet() <= LOGGED_FAILURES_MAX) {
      System.err.println("Cannot " + operation + " " + key + ": " + cause);
    }
    return Status.ERROR;
  }

  /** Writes the name and the value of each field, each preceded by its length. */
  private static byte[] encode(Map<String, ByteIterator> record) {
    byte[][] parts = new byte[2 * record.size()][];
    int count = 0;
    int size = 0;
    for (Map.Entry<String, ByteIterator> field : record.entrySet()) {
      parts[count] = field.getKey().getBytes(StandardCharsets.UTF_8);
      parts[count + 1] = field.getValue().toArray();
      size += 2 * Integer.BYTES + parts[count].length + parts[count + 1].length;
      count += 2;
    }
    ByteBuffer out = ByteBuffer.allocate(size);
    for (byte[] part : parts) {
      out.putInt(part.length).put(part);
    }
    return out.array();
  }

  /** Returns false if the value is not an encoded record. */
  private static boolean decode(byte[] value, Map<String, ByteIterator> record) {
    ByteBuffer in = ByteBuffer.wrap(value);
    try {
      while (in.hasRemaining()) {
        int length = skipPart(in);
        String name = new String(value, in.position() - length, length, StandardCharsets.UTF_8);
        length = skipPart(in);
        record.put(name, new ByteArrayByteIterator(value, in.position() - length, length));
      }
      return true;
    } catch (BufferUnderflowException e) {
      return false;
    }
  }

  /** Moves past a name or a value, and returns its length. */
  private static int skipPart(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    in.position(in.position() + length);
    return length;
  }
}
