package ashlar.ycsb;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.data.ByteUtils;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DBException;
import site.ycsb.Status;

/**
 * The YCSB binding for Cassandra, with prepared statements at QUORUM and the driver's default, token-aware routing.
 *
 * <p>{@code cassandra.hosts} lists every node as HOST:PORT. The binding creates its table, with a replica on each of them. With
 * {@code cassandra.columnperfield=true}, the table has a column for each field, and otherwise one column for the whole record.
 */
public final class CassandraBinding extends RecordBinding {
  private static final String DATA_CENTRE = "datacenter1";
  private static final Duration SCHEMA_TIMEOUT = Duration.ofMinutes(2);

  public CassandraBinding() {}

  @Override
  protected Client connect(Properties properties, String table) throws DBException {
    List<String> hosts = List.of(required(properties, "cassandra.hosts").split(","));
    DriverConfigLoader settings = DriverConfigLoader.programmaticBuilder()
        .withStringList(DefaultDriverOption.CONTACT_POINTS, hosts)
        .withString(DefaultDriverOption.LOAD_BALANCING_LOCAL_DATACENTER, DATA_CENTRE)
        .withString(DefaultDriverOption.REQUEST_CONSISTENCY, "QUORUM")
        // The driver retries only idempotent statements on another node when their coordinator dies.
        .withBoolean(DefaultDriverOption.REQUEST_DEFAULT_IDEMPOTENCE, true)
        .withDuration(DefaultDriverOption.REQUEST_TIMEOUT, REQUEST_TIMEOUT)
        .withDuration(DefaultDriverOption.CONNECTION_INIT_QUERY_TIMEOUT, SCHEMA_TIMEOUT)
        .withDuration(DefaultDriverOption.CONTROL_CONNECTION_AGREEMENT_TIMEOUT, SCHEMA_TIMEOUT)
        .build();
    boolean hasColumnPerField = Boolean.parseBoolean(properties.getProperty("cassandra.columnperfield"));
    int fields = Integer.parseInt(properties.getProperty("fieldcount", "10"));
    List<String> columns = hasColumnPerField ? IntStream.range(0, fields).mapToObj(i -> "field" + i).toList() : List.of("value");
    CqlSession session = CqlSession.builder().withConfigLoader(settings).build();
    try {
      String name = "ycsb." + table;
      createTable(session, name, columns, hosts.size());
      PreparedStatement select = prepareSelect(session, name, columns, hosts.size());
      return hasColumnPerField ? new ColumnPerField(session, name, select, columns) : new OneColumn(session, name, select);
    } catch (DBException | RuntimeException e) {
      session.close();
      throw e;
    }
  }

  private static void createTable(CqlSession session, String table, List<String> columns, int replicas) throws DBException {
    changeSchema(session, "CREATE KEYSPACE IF NOT EXISTS ycsb WITH replication = {'class': 'NetworkTopologyStrategy', '"
        + DATA_CENTRE + "': " + replicas + "}");
    // Small chunks suit small rows. By default a read waits for its read repair, which a read in Ashlar does not.
    changeSchema(session, "CREATE TABLE IF NOT EXISTS " + table + " (key text PRIMARY KEY, " + String.join(" blob, ", columns) + " blob)"
        + " WITH compression = {'class': 'LZ4Compressor', 'chunk_length_in_kb': 4} AND read_repair = 'NONE'");
  }

  private static void changeSchema(CqlSession session, String statement) throws DBException {
    if (!session.execute(SimpleStatement.newInstance(statement).setTimeout(SCHEMA_TIMEOUT)).getExecutionInfo().isSchemaInAgreement()) {
      throw new DBException("the nodes do not agree on the schema after " + statement);
    }
  }

  /** Prepares the query for some columns of a row, and checks that the driver can send it to every replica. */
  private static PreparedStatement prepareSelect(CqlSession session, String table, List<String> columns, int nodes) throws DBException {
    PreparedStatement select = session.prepare("SELECT " + String.join(", ", columns) + " FROM " + table + " WHERE key = ?");
    ByteBuffer routingKey = select.bind("any").getRoutingKey();
    long connected = session.getMetadata().getTokenMap().orElseThrow().getReplicas("ycsb", routingKey).stream()
        .filter(node -> node.getOpenConnections() > 0).count();
    if (connected != nodes) {
      throw new DBException("the driver is connected to " + connected + " replicas of a key instead of " + nodes);
    }
    return select;
  }

  /** Stores a record in the column {@code value}. */
  private static final class OneColumn extends ValueClient {
    private final CqlSession session;
    private final PreparedStatement select;
    private final PreparedStatement insert;
    private final PreparedStatement delete;

    OneColumn(CqlSession session, String table, PreparedStatement select) {
      this.session = session;
      this.select = select;
      insert = session.prepare("INSERT INTO " + table + " (key, value) VALUES (?, ?)");
      delete = session.prepare("DELETE FROM " + table + " WHERE key = ?");
    }

    @Override
    protected byte[] get(String key) {
      Row row = session.execute(select.bind(key)).one();
      return row == null ? null : ByteUtils.getArray(row.getByteBuffer(0));
    }

    @Override
    protected void put(String key, byte[] value) {
      session.execute(insert.bind(key, ByteBuffer.wrap(value)));
    }

    @Override
    public void remove(String key) {
      session.execute(delete.bind(key));
    }

    @Override
    public void close() {
      session.close();
    }
  }

  /** Stores each field in a column of its name, so that an update writes only its own fields and reads nothing. */
  private static final class ColumnPerField implements Client {
    private final CqlSession session;
    private final List<String> columns;
    private final PreparedStatement select;
    private final PreparedStatement delete;
    /** By the columns that they set. YCSB writes either one field or all. */
    private final Map<List<String>, PreparedStatement> updates = new HashMap<>();

    ColumnPerField(CqlSession session, String table, PreparedStatement select, List<String> columns) {
      this.session = session;
      this.select = select;
      this.columns = columns;
      delete = session.prepare("DELETE FROM " + table + " WHERE key = ?");
      Stream.concat(Stream.of(columns), columns.stream().map(List::of)).forEach(
          some -> updates.put(some, session.prepare("UPDATE " + table + " SET " + String.join(" = ?, ", some) + " = ? WHERE key = ?")));
    }

    @Override
    public Status read(String key, Map<String, ByteIterator> record) {
      Row row = session.execute(select.bind(key)).one();
      if (row == null) {
        return Status.NOT_FOUND;
      }
      for (int i = 0; i < columns.size(); i++) {
        ByteBuffer value = row.getByteBuffer(i);
        if (value != null) {
          record.put(columns.get(i), new ByteArrayByteIterator(ByteUtils.getArray(value)));
        }
      }
      return Status.OK;
    }

    @Override
    public void write(String key, Map<String, ByteIterator> fields) {
      List<String> names = fields.size() == 1 ? List.copyOf(fields.keySet()) : columns;
      Object[] values = new Object[names.size() + 1];
      for (int i = 0; i < names.size(); i++) {
        values[i] = ByteBuffer.wrap(fields.get(names.get(i)).toArray());
      }
      values[names.size()] = key;
      session.execute(updates.get(names).bind(values));
    }

    @Override
    public boolean keepsOtherFields() {
      return true;
    }

    @Override
    public void remove(String key) {
      session.execute(delete.bind(key));
    }

    @Override
    public void close() {
      session.close();
    }
  }
}
