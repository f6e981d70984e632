import java.io.File;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.streaming.api.functions.source.SourceFunction;

/**
 * Runs a Flink cluster with ZooKeeper high availability, whose other ZooKeeper settings are the defaults, and one
 * checkpointed job. Answers each line with the number of times that the job has started, and of completed checkpoints.
 */
public final class FlinkDriver {
  private static final AtomicInteger STARTS = new AtomicInteger(), CHECKPOINTS = new AtomicInteger();

  /** The cluster runs in this JVM, so the task can count in static fields. */
  private static final class Numbers implements SourceFunction<Long>, CheckpointListener {
    private volatile boolean isCancelled;

    public void run(SourceContext<Long> context) throws InterruptedException {
      STARTS.incrementAndGet();
      for (long number = 0; !isCancelled; number++) {
        synchronized (context.getCheckpointLock()) {
          context.collect(number);
        }
        Thread.sleep(20);
      }
    }

    public void cancel() {
      isCancelled = true;
    }

    public void notifyCheckpointComplete(long id) {
      CHECKPOINTS.incrementAndGet();
    }
  }

  public static void main(String[] args) throws Exception {
    Configuration config = Configuration.fromMap(Map.of(
        "high-availability.type", "zookeeper",
        "high-availability.zookeeper.quorum", args[0],
        "high-availability.storageDir", new File("storage").toURI().toString(),
        "execution.checkpointing.dir", new File("checkpoints").toURI().toString(),
        "io.tmp.dirs", new File(".").getAbsolutePath(),
        "jobmanager.bind-host", "127.0.0.1",
        "taskmanager.bind-host", "127.0.0.1",
        "rest.bind-address", "127.0.0.1",
        "rest.bind-port", "0"));
    MiniCluster cluster = new MiniCluster(new MiniClusterConfiguration.Builder().setConfiguration(config).build());
    cluster.start();
    StreamExecutionEnvironment job = new StreamExecutionEnvironment(config);
    job.setParallelism(1).enableCheckpointing(500);
    job.addSource(new Numbers()).sinkTo(new DiscardingSink<>());
    cluster.submitJob(job.getStreamGraph().getJobGraph()).get();
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
      System.out.println(STARTS + " " + CHECKPOINTS);
    }
    System.exit(0);
  }
}
