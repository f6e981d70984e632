import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;

/** The applications of named/connections.ts. Each takes two servers, and runs one step for each line of input. */
public class JavaClients {
    static final Scanner INPUT = new Scanner(System.in);
    static final int LATER_WRITES = 5;
    static final long LOAD_SECONDS_MAX = 100;

    public static void main(String[] args) {
        System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        System.setProperty("zookeeper.sasl.client", "false");
        try {
            INPUT.nextLine();
            if (args[0].equals("abandon")) abandonWrite(args[1], args[2]);
            else loadCache(args[1], args[2]);
        } catch (Exception error) {
            error.printStackTrace();
        }
        System.exit(1);
    }

    static void endStep(String json, Object... values) {
        System.out.println(String.format(json, values));
        INPUT.nextLine();
    }

    static void abandonWrite(String healthy, String lagging) throws Exception {
        CountDownLatch connected = new CountDownLatch(1);
        Watcher watcher = event -> {
            if (event.getState() == Watcher.Event.KeeperState.SyncConnected) connected.countDown();
        };
        Route route = new Route(healthy);
        ZooKeeper zk = new ZooKeeper(healthy, 20_000, watcher, false, route);
        connected.await();
        String path = zk.create("/value-", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL);
        endStep("{}");

        route.detour = lagging;
        zk.getTestable().closeSocket();
        route.detourTaken.await();
        if (set(zk, path, "older")) throw new IllegalStateException("the lagging server has responded");
        while (!set(zk, path, "newer")) Thread.sleep(100);
        endStep("{\"path\": \"%s\"}", path);

        int failed = 0;
        for (int i = 0; i < LATER_WRITES; i++) if (!set(zk, path, "later")) failed++;
        endStep("{\"failed\": %d}", failed);
    }

    static boolean set(ZooKeeper zk, String path, String value) throws Exception {
        try {
            zk.setData(path, value.getBytes(), -1);
            return true;
        } catch (KeeperException.SessionExpiredException error) {
            throw error;
        } catch (KeeperException error) {
            System.err.println("writing " + value + ": " + error.code());
            return false;
        }
    }

    /** Always names the same server, except for one detour. */
    static class Route implements HostProvider {
        final CountDownLatch detourTaken = new CountDownLatch(1);
        final String usual;
        volatile String detour;

        Route(String usual) {
            this.usual = usual;
        }

        /** The client divides its timeout by this, and so gives up a handshake after 2 s. */
        public int size() {
            return 10;
        }

        public InetSocketAddress next(long spinDelay) {
            String[] address = (detour == null ? usual : detour).split(":");
            if (detour != null) detourTaken.countDown();
            detour = null;
            return new InetSocketAddress(address[0], Integer.parseInt(address[1]));
        }

        public void onConnected() {}

        public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress current) {
            return false;
        }
    }

    static void loadCache(String congested, String other) throws Exception {
        CuratorFramework client = curator(congested);
        LeaderLatch owner = new LeaderLatch(client, "/latch");
        LeaderLatch rival = new LeaderLatch(curator(other), "/latch");
        owner.start();
        owner.await();
        rival.start();
        AtomicInteger disconnects = new AtomicInteger();
        client.getConnectionStateListenable().addListener((source, state) -> {
            if (!state.isConnected()) disconnects.incrementAndGet();
        });
        CountDownLatch loaded = new CountDownLatch(1);
        CuratorCache cache = CuratorCache.build(client, "/cache");
        cache.listenable().addListener(CuratorCacheListener.builder().forInitialized(loaded::countDown).build());
        cache.start();
        long began = System.nanoTime(), now = began, overlap = 0;
        while (!loaded.await(10, TimeUnit.MILLISECONDS) && now - began < TimeUnit.SECONDS.toNanos(LOAD_SECONDS_MAX)) {
            long before = now;
            now = System.nanoTime();
            if (rival.hasLeadership() && owner.hasLeadership()) overlap += now - before;
        }
        endStep("{\"loadMs\": %d, \"overlapMs\": %d, \"disconnects\": %d, \"cached\": %d}",
            (now - began) / 1_000_000, overlap / 1_000_000, disconnects.get(), cache.size());
    }

    static CuratorFramework curator(String server) throws InterruptedException {
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString(server).ensembleTracker(false)
            .sessionTimeoutMs(10_000).connectionTimeoutMs(10_000).retryPolicy(new RetryForever(500)).build();
        client.start();
        client.blockUntilConnected();
        return client;
    }
}
