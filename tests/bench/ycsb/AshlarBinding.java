package ashlar.ycsb;

import java.util.Properties;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Consistency;
import org.ashlar.client.Store;
import org.ashlar.client.Table;
import site.ycsb.DBException;

/**
 * The YCSB binding for Ashlar. The table must exist.
 *
 * <p>{@code ashlar.endpoints} lists nodes as HOST:PORT, and {@code ashlar.consistency} is the consistency level, by default quorum.
 */
public final class AshlarBinding extends RecordBinding {
  public AshlarBinding() {}

  @Override
  protected Client connect(Properties properties, String name) throws DBException {
    Store store = Ashlar.builder()
        .nodes(required(properties, "ashlar.endpoints"))
        .consistency(Consistency.valueOf(properties.getProperty("ashlar.consistency", "quorum")))
        .timeout(REQUEST_TIMEOUT)
        .connect();
    // Concurrent updates of a popular key leave siblings, of which a read returns the latest, as it does in Cassandra.
    Table<byte[]> table = store.table(name).withLatest();
    try {
      table.exists("any"); // This reports an unreachable cluster or a missing table before the workload starts.
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
    return new ValueClient() {
      @Override
      protected byte[] get(String key) {
        return table.get(key).orElse(null);
      }

      @Override
      protected void put(String key, byte[] value) {
        table.put(key, value);
      }

      @Override
      public void remove(String key) {
        table.remove(key);
      }

      @Override
      public void close() {
        store.close();
      }
    };
  }
}
