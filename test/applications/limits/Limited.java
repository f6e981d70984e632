import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** Uses only the API of 3.4. */
public class Limited {
  static final AtomicInteger disconnections = new AtomicInteger();
  static final AtomicInteger failed = new AtomicInteger();
  static ZooKeeper zk;

  static int create(String path, int bytes, CreateMode mode) throws InterruptedException {
    try {
      zk.create(path, new byte[bytes], Ids.OPEN_ACL_UNSAFE, mode);
      return 0;
    } catch (KeeperException error) {
      return error.code().intValue();
    }
  }

  static CountDownLatch read(int count) {
    CountDownLatch done = new CountDownLatch(count);
    for (int at = 0; at < count; at++)
      zk.getData("/slow", false, (code, path, context, data, stat) -> {
        if (code != 0) failed.incrementAndGet();
        done.countDown();
      }, null);
    return done;
  }

  public static void main(String[] args) throws Exception {
    zk = new ZooKeeper(args[0], 10_000, event -> {
      if (event.getState() != KeeperState.SyncConnected) disconnections.incrementAndGet();
    });
    for (String path : new String[] {"/slow", "/jobs", "/bulk"}) create(path, 0, CreateMode.PERSISTENT);
    create("/slow/lock", 0, CreateMode.EPHEMERAL);
    for (int at = 0; at < 3; at++) System.out.println("ephemeral " + create("/jobs/" + at, 0, CreateMode.EPHEMERAL));

    long start = System.currentTimeMillis();
    read(1500).await();
    System.out.println("slowed " + (System.currentTimeMillis() - start > 12_000) + ", failed " + failed);

    int code = 0;
    while (code == 0) code = create("/bulk/", 20_000, CreateMode.PERSISTENT_SEQUENTIAL);
    System.out.println("full " + code);
    create("/other", 0, CreateMode.PERSISTENT);
    if (create("/other/lock-", 0, CreateMode.EPHEMERAL_SEQUENTIAL) == 0) System.out.println("locked in a full tree");
    System.out.println("held " + (zk.exists("/slow/lock", false) != null));

    start = System.currentTimeMillis();
    CountDownLatch backlog = read(3000);
    zk.delete("/slow/lock", -1);
    backlog.await();
    System.out.println("released promptly " + (System.currentTimeMillis() - start < 10_000) + ", failed " + failed);
    System.out.println("disconnections " + disconnections);
    zk.close();
  }
}
