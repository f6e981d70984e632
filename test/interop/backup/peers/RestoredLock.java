import java.util.Scanner;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;

/** Curator's side of restored-sessions.test.ts: RestoredLock ADDRESS. It obeys one command per line of input. */
public final class RestoredLock {
    public static void main(String[] args) throws Exception {
        CuratorFramework zk = CuratorFrameworkFactory.newClient(args[0], 30_000, 30_000, new RetryForever(200));
        zk.getConnectionStateListenable().addListener((client, state) -> {
            if (state == ConnectionState.LOST) System.out.println("expired");
        });
        zk.start();
        new PersistentNode(zk, CreateMode.EPHEMERAL, false, "/curator-member", new byte[0]).start();
        InterProcessMutex lock = new InterProcessMutex(zk, "/curator");
        Scanner input = new Scanner(System.in);
        for (int number = 0; input.hasNextLine(); number++) {
            long token = 0;
            if (input.nextLine().equals("acquire")) {
                lock.acquire();
                token = zk.checkExists().forPath(lock.getParticipantNodes().iterator().next()).getCzxid();
            } else {
                lock.release();
            }
            System.out.println("done " + number + " " + token);
        }
        System.exit(0);
    }
}
