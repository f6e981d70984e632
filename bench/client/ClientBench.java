import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** The counterpart of measure.ts for Apache's Java client. Only the lock goes through Curator. */
public final class ClientBench {
  private static final byte[] DATA = new byte[100];
  private final AtomicLong made = new AtomicLong();
  private final String base;
  private final ZooKeeper zk;
  private final CuratorFramework curator;

  private ClientBench(String address, String base) throws Exception {
    curator = CuratorFrameworkFactory.newClient(address, new RetryOneTime(100));
    curator.start();
    curator.blockUntilConnected();
    this.base = base;
    zk = curator.getZookeeperClient().getZooKeeper();
  }

  private String newPath() {
    return base + "/made/" + made.incrementAndGet();
  }

  private void call(String operation, InterProcessMutex lock) throws Exception {
    switch (operation) {
      case "get" -> zk.getData(base, false, null);
      case "set" -> zk.setData(base, DATA, -1);
      case "list" -> zk.getChildren(base + "/list", false);
      case "create" -> zk.create(newPath(), DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      case "lock" -> {
        lock.acquire();
        lock.release();
      }
      default -> throw new IllegalArgumentException(operation);
    }
  }

  /** Makes one synchronous call after the other. Each of these loops has its own lock. */
  private void blockingLoop(String operation, int number, BooleanSupplier mayCall, CountDownLatch ended) {
    InterProcessMutex lock = new InterProcessMutex(curator, base + "/lock-" + number);
    try {
      while (mayCall.getAsBoolean()) call(operation, lock);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
    ended.countDown();
  }

  /** Makes one asynchronous call after the other, each from the callback of the one before. */
  private void loop(String operation, BooleanSupplier mayCall, CountDownLatch ended) {
    if (!mayCall.getAsBoolean()) {
      ended.countDown();
      return;
    }
    IntConsumer next = code -> {
      if (code != 0) {
        System.err.println(operation + " was answered with error " + code);
        System.exit(1);
      }
      loop(operation, mayCall, ended);
    };
    switch (operation) {
      case "get" -> zk.getData(base, false, (code, path, context, data, stat) -> next.accept(code), null);
      case "set" -> zk.setData(base, DATA, -1, (code, path, context, stat) -> next.accept(code), null);
      case "list" -> zk.getChildren(base + "/list", false, (code, path, context, names) -> next.accept(code), null);
      case "create" -> zk.create(newPath(), DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT,
          (code, path, context, name) -> next.accept(code), null);
      default -> throw new IllegalArgumentException(operation);
    }
  }

  /** The CPU time of all threads. Java's own figure moves in steps of 10 ms, which is too coarse for a slice. */
  private static long cpuNanos() throws IOException {
    long sum = 0;
    for (File thread : new File("/proc/self/task").listFiles()) {
      try {
        sum += Long.parseLong(Files.readString(thread.toPath().resolve("schedstat")).split(" ")[0]);
      } catch (IOException error) {
        if (thread.exists()) throw error;
      }
    }
    return sum;
  }

  private void slice(String operation, int inFlight, long ms, long callsMax) throws Exception {
    long cpuBefore = cpuNanos();
    long startedAt = System.nanoTime();
    AtomicLong calls = new AtomicLong();
    BooleanSupplier mayCall =
        () -> System.nanoTime() - startedAt < ms * 1_000_000 && calls.incrementAndGet() <= callsMax;
    CountDownLatch ended = new CountDownLatch(inFlight);
    for (int i = 0; i < inFlight; i++) {
      int number = i;
      if (inFlight == 1) blockingLoop(operation, number, mayCall, ended);
      else if (operation.equals("lock")) new Thread(() -> blockingLoop(operation, number, mayCall, ended)).start();
      else loop(operation, mayCall, ended);
    }
    ended.await();
    long count = Math.min(calls.get(), callsMax);
    double perSecond = count * 1e9 / (System.nanoTime() - startedAt);
    System.out.println("measured " + perSecond + " " + (cpuNanos() - cpuBefore) / 1e3 / count);
  }

  public static void main(String[] args) throws Exception {
    Map<String, ClientBench> connected = new HashMap<>();
    Scanner orders = new Scanner(System.in);
    while (orders.hasNext()) {
      String address = orders.next();
      if (!connected.containsKey(address)) connected.put(address, new ClientBench(address, args[0]));
      connected.get(address).slice(orders.next(), orders.nextInt(), orders.nextLong(), orders.nextLong());
    }
    System.exit(0);
  }
}
