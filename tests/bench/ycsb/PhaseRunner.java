package ashlar.ycsb;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.htrace.core.HTraceConfiguration;
import org.apache.htrace.core.Tracer;
import org.codehaus.jackson.map.ObjectMapper;
import site.ycsb.ClientThread;
import site.ycsb.DB;
import site.ycsb.DBFactory;
import site.ycsb.measurements.Measurements;
import site.ycsb.measurements.exporter.MeasurementsExporter;
import site.ycsb.workloads.CoreWorkload;

/**
 * Runs several phases of YCSB in one JVM, so that the client stays compiled and connected between them.
 *
 * <p>This replaces only YCSB's main class. The threads, pacing, key distribution, values and verification are YCSB's own. The arguments are
 * properties of the form NAME=VALUE. Once it is connected, the program prints "{}". Each line of its input then holds the further properties
 * of a phase, and is answered with a line of JSON.
 */
public final class PhaseRunner {
  private PhaseRunner() {}

  public static void main(String[] arguments) {
    PrintStream reports = System.out;
    System.setOut(System.err); // YCSB prints its errors to both.
    try {
      serve(withProperties(new Properties(), arguments), reports);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private static void serve(Properties common, PrintStream reports) throws Exception {
    common.setProperty("measurement.interval", "intended");
    Measurements.setProperties(common);
    Tracer tracer = new Tracer.Builder("YCSB").conf(HTraceConfiguration.EMPTY).build();
    DB keepsClientOpen = DBFactory.newDB(common.getProperty("db"), common, tracer);
    keepsClientOpen.init();
    reports.println("{}");
    BufferedReader phases = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = phases.readLine(); line != null; line = phases.readLine()) {
      reports.println(new ObjectMapper().writeValueAsString(runPhase(withProperties(common, line.split(" ")), tracer)));
    }
    keepsClientOpen.cleanup();
  }

  private static Properties withProperties(Properties base, String[] assignments) {
    Properties out = new Properties();
    out.putAll(base);
    for (String assignment : assignments) {
      String[] parts = assignment.split("=", 2);
      out.setProperty(parts[0], parts[1]);
    }
    return out;
  }

  /** Runs {@code operationcount} operations, or with 0 as many as fit into {@code seconds}. A {@code target} of 0 is a closed loop. */
  private static Map<String, Object> runPhase(Properties properties, Tracer tracer) throws Exception {
    int count = Integer.parseInt(properties.getProperty("operationcount"));
    int threads = Math.min(Integer.parseInt(properties.getProperty("threadcount")), count > 0 ? count : Integer.MAX_VALUE);
    int seconds = Integer.parseInt(properties.getProperty("seconds"));
    double perThreadPerMs = Double.parseDouble(properties.getProperty("target")) / threads / 1000;
    boolean isLoad = !Boolean.parseBoolean(properties.getProperty("dotransactions", "true"));

    TimedWorkload workload = new TimedWorkload();
    workload.init(properties);
    CountDownLatch finished = new CountDownLatch(threads);
    List<Thread> clients = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      DB db = DBFactory.newDB(properties.getProperty("db"), properties, tracer);
      int share = count / threads + (i < count % threads ? 1 : 0);
      clients.add(new Thread(new ClientThread(db, !isLoad, workload, properties, share, perThreadPerMs, finished)));
    }
    Map<String, Long> before = countStatuses();
    System.gc(); // The garbage of earlier phases should not cause a pause in this one.
    long begun = System.nanoTime();
    workload.endNs = begun + TimeUnit.SECONDS.toNanos(seconds);
    clients.forEach(Thread::start);
    // At a fixed rate, overdue operations get extra time, because leaving them out would hide the stall that delayed them.
    if (!isLoad && !finished.await(count > 0 ? 2L * seconds + 10 : seconds, TimeUnit.SECONDS)) {
      workload.requestStop();
    }
    for (Thread client : clients) {
      client.join();
    }
    double elapsedS = (System.nanoTime() - begun) / 1e9;
    Map<String, Long> statuses = countStatuses();
    before.forEach((name, earlier) -> statuses.merge(name, -earlier, Long::sum));
    statuses.values().removeIf(difference -> difference == 0);
    Histogram latencies = workload.latenciesUs.getIntervalHistogram();
    return Map.of("elapsed_s", elapsedS, "operations", latencies.getTotalCount(), "overdue", workload.overdue.sum(), "statuses", statuses,
        "p50_us", latencies.getValueAtPercentile(50), "p99_us", latencies.getValueAtPercentile(99),
        "p99_9_us", latencies.getValueAtPercentile(99.9), "slowest_us", latencies.getMaxValue());
  }

  /** Returns YCSB's counts since the program started, with names such as "READ OK" and "VERIFY UNEXPECTED_STATE". */
  private static Map<String, Long> countStatuses() throws IOException {
    Map<String, Long> counts = new TreeMap<>();
    Measurements.getMeasurements().exportMeasurements(new MeasurementsExporter() {
      @Override
      public void write(String operation, String measurement, long value) {
        if (measurement.startsWith("Return=")) {
          counts.put(operation + " " + measurement.substring("Return=".length()), value);
        }
      }

      @Override
      public void write(String operation, String measurement, int value) {
        write(operation, measurement, (long) value);
      }

      @Override
      public void write(String operation, String measurement, double value) {}

      @Override
      public void close() {}
    });
    return counts;
  }

  /** Records all operations of a phase in one histogram, whether or not they succeed, from the time at which each was due. */
  private static final class TimedWorkload extends CoreWorkload {
    private static final long PUNCTUAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    final Recorder latenciesUs = new Recorder(TimeUnit.HOURS.toMicros(1), 3);
    /** Counts the operations that were behind their schedule and had not started when the phase should have ended. */
    final LongAdder overdue = new LongAdder();
    long endNs;
    private final Measurements measurements = Measurements.getMeasurements();

    @Override
    public boolean doTransaction(DB db, Object state) {
      long now = System.nanoTime();
      long due = measurements.getIntendedtartTimeNs();
      if (now - endNs > 0 && now - due > PUNCTUAL_NS) {
        overdue.increment();
      }
      boolean continues = super.doTransaction(db, state);
      latenciesUs.recordValue((System.nanoTime() - due) / 1000);
      return continues;
    }
  }
}
