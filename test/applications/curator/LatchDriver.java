import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** Holds a LeaderLatch with Curator's defaults. Answers each line, once it leads, with its connect string and states. */
public final class LatchDriver {
  public static void main(String[] args) throws Exception {
    var states = new CopyOnWriteArrayList<String>();
    var curator = CuratorFrameworkFactory.newClient(args[0], new ExponentialBackoffRetry(1000, 3));
    curator.getConnectionStateListenable().addListener((client, state) -> states.add(state.name()));
    curator.start();
    var latch = new LeaderLatch(curator, "/latch");
    latch.start();
    var input = new BufferedReader(new InputStreamReader(System.in));
    while (input.readLine() != null) {
      latch.await();
      curator.setData().forPath("/latch");
      System.out.println(curator.getZookeeperClient().getCurrentConnectionString() + " " + String.join(" ", states));
    }
  }
}
