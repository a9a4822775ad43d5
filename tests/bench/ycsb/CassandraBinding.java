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
import java.util.List;
import java.util.Properties;
import site.ycsb.DBException;

/**
 * The YCSB binding for Cassandra, with prepared statements at QUORUM and the driver's default, token-aware routing.
 *
 * <p>{@code cassandra.hosts} lists every node as HOST:PORT. The binding creates its table, with a replica on each of them.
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
    CqlSession session = CqlSession.builder().withConfigLoader(settings).build();
    try {
      createTable(session, table, hosts.size());
      return new Statements(session, "ycsb." + table, hosts.size());
    } catch (DBException | RuntimeException e) {
      session.close();
      throw e;
    }
  }

  private static void createTable(CqlSession session, String table, int replicas) throws DBException {
    changeSchema(session, "CREATE KEYSPACE IF NOT EXISTS ycsb WITH replication = {'class': 'NetworkTopologyStrategy', '"
        + DATA_CENTRE + "': " + replicas + "}");
    // Small chunks suit small rows. By default a read waits for its read repair, which a read in Ashlar does not.
    changeSchema(session, "CREATE TABLE IF NOT EXISTS ycsb." + table + " (key text PRIMARY KEY, value blob)"
        + " WITH compression = {'class': 'LZ4Compressor', 'chunk_length_in_kb': 4} AND read_repair = 'NONE'");
  }

  private static void changeSchema(CqlSession session, String statement) throws DBException {
    if (!session.execute(SimpleStatement.newInstance(statement).setTimeout(SCHEMA_TIMEOUT)).getExecutionInfo().isSchemaInAgreement()) {
      throw new DBException("the nodes do not agree on the schema after " + statement);
    }
  }

  private static final class Statements implements Client {
    private final CqlSession session;
    private final PreparedStatement select;
    private final PreparedStatement insert;
    private final PreparedStatement delete;

    Statements(CqlSession session, String table, int nodes) throws DBException {
      this.session = session;
      select = session.prepare("SELECT value FROM " + table + " WHERE key = ?");
      insert = session.prepare("INSERT INTO " + table + " (key, value) VALUES (?, ?)");
      delete = session.prepare("DELETE FROM " + table + " WHERE key = ?");
      ByteBuffer routingKey = select.bind("any").getRoutingKey();
      long connected = session.getMetadata().getTokenMap().orElseThrow().getReplicas("ycsb", routingKey).stream()
          .filter(node -> node.getOpenConnections() > 0).count();
      if (connected != nodes) {
        throw new DBException("the driver is connected to " + connected + " replicas of a key instead of " + nodes);
      }
    }

    @Override
    public byte[] get(String key) {
      Row row = session.execute(select.bind(key)).one();
      return row == null ? null : ByteUtils.getArray(row.getByteBuffer(0));
    }

    @Override
    public void put(String key, byte[] value) {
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
}
