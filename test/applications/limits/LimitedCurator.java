import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;

public class LimitedCurator {
  static final AtomicInteger disconnections = new AtomicInteger();
  static final AtomicInteger failed = new AtomicInteger();
  static CuratorFramework zk;

  static int create(String path, int bytes, CreateMode mode) throws Exception {
    try {
      zk.create().withMode(mode).forPath(path, new byte[bytes]);
      return 0;
    } catch (KeeperException error) {
      return error.code().intValue();
    }
  }

  static CountDownLatch read(int count) throws Exception {
    CountDownLatch done = new CountDownLatch(count);
    for (int at = 0; at < count; at++)
      zk.getData().inBackground((client, event) -> {
        if (event.getResultCode() != 0) failed.incrementAndGet();
        done.countDown();
      }).forPath("/slow");
    return done;
  }

  public static void main(String[] args) throws Exception {
    zk = CuratorFrameworkFactory.newClient(args[0], 10_000, 10_000, new RetryForever(10));
    zk.getConnectionStateListenable().addListener((client, state) -> {
      if (!state.isConnected()) disconnections.incrementAndGet();
    });
    zk.start();
    for (String path : new String[] {"/slow", "/jobs", "/bulk"}) create(path, 0, CreateMode.PERSISTENT);
    InterProcessMutex lock = new InterProcessMutex(zk, "/slow/lock");
    lock.acquire();
    for (int at = 0; at < 3; at++) System.out.println("ephemeral " + create("/jobs/" + at, 0, CreateMode.EPHEMERAL));

    long start = System.currentTimeMillis();
    read(1500).await();
    System.out.println("slowed " + (System.currentTimeMillis() - start > 12_000) + ", failed " + failed);

    int code = 0;
    while (code == 0) code = create("/bulk/", 20_000, CreateMode.PERSISTENT_SEQUENTIAL);
    System.out.println("full " + code);
    InterProcessMutex other = new InterProcessMutex(zk, "/other/lock");
    other.acquire();
    other.release();
    System.out.println("locked in a full tree");
    System.out.println("held " + (lock.getParticipantNodes().size() == 1));

    start = System.currentTimeMillis();
    CountDownLatch backlog = read(3000);
    lock.release();
    backlog.await();
    System.out.println("released promptly " + (System.currentTimeMillis() - start < 10_000) + ", failed " + failed);
    System.out.println("disconnections " + disconnections);
    zk.close();
  }
}
