import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.ZooKeeper;

/** Holds a LeaderLatch and pipelines conditional writes until a line arrives on stdin. Then it reports what it saw. */
public class LatchUnderLoad {
  private static final int WINDOW = 20;

  public static void main(String[] args) throws Exception {
    CuratorFramework curator = CuratorFrameworkFactory.builder().connectString(args[0])
        .sessionTimeoutMs(60_000).ensembleTracker(false).retryPolicy(new RetryNTimes(0, 0)).build();
    List<String> states = new CopyOnWriteArrayList<>();
    curator.getConnectionStateListenable().addListener((client, state) -> states.add(state.name()));
    curator.start();
    curator.blockUntilConnected();
    LeaderLatch latch = new LeaderLatch(curator, "/latch");
    latch.start();
    latch.await();

    curator.create().forPath("/counter");
    ZooKeeper zk = curator.getZookeeperClient().getZooKeeper();
    AtomicInteger events = new AtomicInteger();
    zk.addWatch("/counter", event -> events.incrementAndGet(), AddWatchMode.PERSISTENT);
    AtomicBoolean isDone = new AtomicBoolean();
    new Thread(() -> {
      new java.util.Scanner(System.in).nextLine();
      isDone.set(true);
    }).start();

    // A write that is lost, repeated or reordered fails the version check of the next one.
    Semaphore window = new Semaphore(WINDOW);
    AtomicInteger failures = new AtomicInteger();
    int writes = 0;
    while (!isDone.get()) {
      window.acquire();
      int version = writes++;
      zk.setData("/counter", new byte[0], version, (code, path, context, stat) -> {
        if (code != 0 || stat.getVersion() != version + 1) failures.incrementAndGet();
        window.release();
      }, null);
      if (writes == 2 * WINDOW) System.out.println("loaded");
    }
    System.out.println("answered " + window.tryAcquire(WINDOW, 30, TimeUnit.SECONDS));
    System.out.println("states " + states);
    System.out.println("leads " + latch.hasLeadership());
    System.out.println("failures " + failures.get());
    System.out.println("missed events " + (writes - events.get()));
    System.exit(0);
  }
}
