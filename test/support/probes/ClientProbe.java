import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/** The probe of Apache's client, or of Curator with the argument `curator`. client-probe.ts describes the commands. */
public class ClientProbe extends Thread {
  private static final int WRITES = 4, REST_MS = 5, EVENT_TIMEOUT_MS = 5000, SESSION_MS = 30_000;
  private static final int PAUSE_US = 0, DISCONNECTS = 1, SUSPENDED = 2, LATCH = 3, FAILED = 4, WRONG = 5, MISSED = 6;

  /** In a thorough run, all sessions of Java and Curator write this znode and watch it persistently. */
  private static final String SHARED = "/shared";
  private static boolean isThorough;

  private final AtomicLongArray figures = new AtomicLongArray(MISSED + 1);
  private final String path;
  private final ZooKeeper zk;
  private final AutoCloseable client;
  private volatile boolean isClosing;
  private volatile long begun, succeeded;
  private volatile int version;
  private int unknown;
  /** The version of the shared znode according to its events. Only the event thread uses it. */
  private int sharedVersion = Integer.MIN_VALUE;
  private CuratorCache cache;

  ClientProbe(String path, String servers, boolean usesCurator) throws Exception {
    this.path = path;
    if (usesCurator) {
      CuratorFramework curator = leadingCurator(servers);
      zk = curator.getZookeeperClient().getZooKeeper();
      client = curator;
      if (isThorough) (cache = CuratorCache.build(curator, path)).start();
    } else {
      client = zk = new ZooKeeper(servers, SESSION_MS, this::countDisconnect);
    }
    zk.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    if (isThorough) watchShared();
    start();
  }

  private void watchShared() throws Exception {
    try {
      zk.create(SHARED, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    } catch (KeeperException.NodeExistsException createdByAnother) {
      // Any session may be the first.
    }
    zk.addWatch(SHARED, event -> {
      if (event.getType() == Event.EventType.NodeDataChanged) sharedVersion++;
    }, AddWatchMode.PERSISTENT);
  }

  /** The event of each write precedes the reply, so a lost or doubled event shows as another version. */
  private void writeShared() {
    zk.setData(SHARED, new byte[1], -1, (code, at, context, stat) -> {
      if (code != 0) return;
      if (sharedVersion >= 0) figures.addAndGet(MISSED, Math.abs(stat.getVersion() - sharedVersion));
      sharedVersion = stat.getVersion();
    }, null);
  }

  private void awaitCache() throws InterruptedException {
    int wanted = version;
    for (int waitedMs = 0; waitedMs < EVENT_TIMEOUT_MS; waitedMs++) {
      if (cache.get(path).filter(node -> node.getStat().getVersion() >= wanted).isPresent()) return;
      sleep(1);
    }
    figures.incrementAndGet(MISSED);
  }

  private void countDisconnect(WatchedEvent event) {
    if (event.getState() == Event.KeeperState.Disconnected) figures.incrementAndGet(DISCONNECTS);
  }

  private CuratorFramework leadingCurator(String servers) throws Exception {
    // The ensemble tracker replaces the given servers with all three after a reconnect.
    CuratorFramework curator = CuratorFrameworkFactory.builder().connectString(servers)
        .sessionTimeoutMs(SESSION_MS).ensembleTracker(isThorough).retryPolicy(new RetryNTimes(3, 100)).build();
    curator.getCuratorListenable().addListener((source, event) -> {
      if (event.getWatchedEvent() != null) countDisconnect(event.getWatchedEvent());
    });
    curator.getConnectionStateListenable().addListener((source, state) -> {
      if (state == ConnectionState.SUSPENDED) figures.incrementAndGet(SUSPENDED);
    });
    curator.start();
    LeaderLatch latch = new LeaderLatch(curator, path + "-latch");
    latch.addListener(new LeaderLatchListener() {
      public void isLeader() {}

      public void notLeader() {
        figures.incrementAndGet(LATCH);
      }
    });
    latch.start();
    latch.await();
    return curator;
  }

  String report() throws InterruptedException {
    for (long before = begun; succeeded <= before; ) sleep(1);
    if (cache != null) awaitCache();
    String line = path + " " + figures.getAndSet(PAUSE_US, 0) / 1000.0;
    for (int i = DISCONNECTS; i <= MISSED; i++) line += " " + figures.getAndSet(i, 0);
    return line;
  }

  @Override
  public void run() {
    try {
      while (!isClosing) {
        long startedAt = System.nanoTime();
        while (!burst()) sleep(REST_MS);
        figures.accumulateAndGet(PAUSE_US, (System.nanoTime() - startedAt) / 1000, Math::max);
        succeeded = begun;
        sleep(REST_MS);
      }
      client.close();
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private boolean burst() throws Exception {
    begun++;
    if (isThorough) writeShared();
    CountDownLatch fired = new CountDownLatch(1);
    CompletableFuture<Boolean> read = new CompletableFuture<>();
    zk.getData(path, event -> {
      if (event.getType() == Event.EventType.NodeDataChanged) fired.countDown();
    }, (code, at, context, data, stat) -> read.complete(code == 0), null);
    List<CompletableFuture<Stat>> writes = new ArrayList<>();
    for (int i = 0; i < WRITES; i++) {
      CompletableFuture<Stat> write = new CompletableFuture<>();
      zk.setData(path, new byte[1], -1, (code, at, context, stat) -> write.complete(code == 0 ? stat : null), null);
      writes.add(write);
    }
    int failed = read.get() ? 0 : 1;
    for (CompletableFuture<Stat> write : writes) {
      Stat stat = write.get();
      if (stat == null) {
        failed++;
        unknown++;
        continue;
      }
      int skipped = stat.getVersion() - version - 1;
      if (skipped < 0 || skipped > unknown) figures.incrementAndGet(WRONG);
      version = stat.getVersion();
      unknown = 0;
    }
    figures.addAndGet(FAILED, failed);
    if (failed == 0 && !fired.await(EVENT_TIMEOUT_MS, TimeUnit.MILLISECONDS)) figures.incrementAndGet(MISSED);
    return failed == 0;
  }

  public static void main(String[] args) throws Exception {
    isThorough = Boolean.parseBoolean(args[1]);
    List<ClientProbe> sessions = new ArrayList<>();
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] command = input.nextLine().split(" ");
      List<String> reports = new ArrayList<>();
      if (command[0].equals("open")) {
        sessions.add(new ClientProbe(command[1], command[2], args[0].equals("curator")));
      } else if (command[0].equals("report")) {
        for (ClientProbe session : sessions) reports.add(session.report());
      } else {
        for (ClientProbe session : sessions) session.isClosing = true;
        for (ClientProbe session : sessions) session.join();
        sessions.clear();
      }
      System.out.println(reports.isEmpty() ? "ok" : String.join(";", reports));
    }
    System.exit(0);
  }
}
