import java.util.concurrent.Callable;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.KeeperException;

/** Sends writes that are too large for a request or for the tree, with a policy that retries for ever. */
public class Rejections {
  static void attempt(String what, Callable<?> call) throws Exception {
    try {
      call.call();
      System.out.println(what + " 0");
    } catch (KeeperException error) {
      System.out.println(what + " " + error.code().intValue());
    }
  }

  public static void main(String[] args) throws Exception {
    try (CuratorFramework zk = CuratorFrameworkFactory.newClient(args[0], new RetryForever(10))) {
      zk.start();
      for (int size : new int[] {3_000_000, 500_000}) {
        byte[] data = new byte[size];
        attempt("create", () -> zk.create().forPath("/large", data));
        attempt("multi", () -> zk.transaction().forOperations(zk.transactionOp().create().forPath("/large", data)));
      }
      attempt("small", () -> zk.setData().forPath("/", new byte[1]));
    }
  }
}
