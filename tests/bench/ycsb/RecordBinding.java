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
 * The common part of the YCSB bindings of both stores, so that they receive the same requests with the same bytes.
 *
 * <p>YCSB creates an instance for each thread. The instances share one client for each table, and the last of them closes the clients.
 */
public abstract class RecordBinding extends DB {
  /** The client of a store, for the table that the property {@code table} names. It must be thread-safe. */
  protected interface Client {
    /** Adds all fields of the record to {@code record}. */
    Status read(String key, Map<String, ByteIterator> record);

    void write(String key, Map<String, ByteIterator> fields);

    /** Whether a write leaves the fields that it does not name as they are. */
    boolean keepsOtherFields();

    void remove(String key);

    void close();
  }

  /** A client that stores each record as one value. */
  protected abstract static class ValueClient implements Client {
    protected ValueClient() {}

    /** Returns null if the key has no value. */
    protected abstract byte[] get(String key);

    protected abstract void put(String key, byte[] value);

    @Override
    public final Status read(String key, Map<String, ByteIterator> record) {
      byte[] value = get(key);
      if (value == null) {
        return Status.NOT_FOUND;
      }
      return decode(value, record) ? Status.OK : Status.UNEXPECTED_STATE;
    }

    @Override
    public final void write(String key, Map<String, ByteIterator> fields) {
      put(key, encode(fields));
    }

    @Override
    public final boolean keepsOtherFields() {
      return false;
    }
  }

  /** This is longer than the servers' timeouts, so that a client does not give up on a request that can still succeed. */
  protected static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(12);

  private static final int LOGGED_FAILURES_MAX = 20;
  private static final AtomicInteger failures = new AtomicInteger();
  private static final Map<String, Client> shared = new HashMap<>();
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
    String table = getProperties().getProperty("table", "usertable");
    synchronized (RecordBinding.class) {
      if (!shared.containsKey(table)) {
        try {
          shared.put(table, connect(getProperties(), table));
        } catch (RuntimeException e) {
          throw new DBException("cannot connect: " + e.getMessage(), e);
        }
      }
      users++;
      client = shared.get(table);
    }
  }

  @Override
  public final void cleanup() {
    synchronized (RecordBinding.class) {
      if (client != null && --users == 0) {
        shared.values().forEach(Client::close);
        shared.clear();
      }
      client = null;
    }
  }

  @Override
  public final Status read(String table, String key, Set<String> fields, Map<String, ByteIterator> result) {
    Status status;
    try {
      status = client.read(key, result);
    } catch (RuntimeException e) {
      return failed("read", key, e);
    }
    if (status == Status.NOT_FOUND) {
      return status;
    }
    // YCSB verifies only the fields that it is given, so it would not notice a missing one.
    if (!status.isOk() || (fields != null && !result.keySet().containsAll(fields))) {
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
      client.write(key, values);
      return Status.OK;
    } catch (RuntimeException e) {
      // YCSB retries an insert with the same iterators, which would otherwise yield empty fields.
      values.values().forEach(ByteIterator::reset);
      return failed("write", key, e);
    }
  }

  /** To change some fields of a record that is one value, this reads the record and writes it back, which is not atomic. */
  @Override
  public final Status update(String table, String key, Map<String, ByteIterator> values) {
    if (writesAllFields || client.keepsOtherFields()) {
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
