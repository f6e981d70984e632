import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.retry.RetryForever;

/**
 * The scenarios of scenarios/recipes.ts with Curator, driven as program.ts is. The harness has created the tree.
 *
 * <p>Arguments: SCENARIO FAR NEAR SIZE
 */
public class CuratorFeatures {
    static final int RIVALS = 5;

    interface Work {
        void run() throws Exception;
    }

    interface Turn {
        void take(CuratorFramework client, int turn) throws Exception;
    }

    public static void main(String[] args) throws Exception {
        Work work = prepare(args[0], args[1], args[2], Integer.parseInt(args[3]));
        System.out.println("ready");
        System.in.read();
        work.run();
        System.out.println("done");
    }

    static Work prepare(String scenario, String far, String near, int size) throws Exception {
        return switch (scenario) {
            case "lock" -> rivals(far, size, (client, turn) -> pass(new InterProcessMutex(client, "/lock")));
            case "readWriteLock" -> rivals(far, size, (client, turn) -> {
                var lock = new InterProcessReadWriteLock(client, "/lock");
                pass(turn % 2 == 0 ? lock.writeLock() : lock.readLock());
            });
            case "semaphore" ->
                rivals(far, size, (client, turn) -> new InterProcessSemaphoreV2(client, "/permits", 2).acquire().close());
            case "leaderLatch" -> rivals(far, size, (client, turn) -> {
                try (var latch = new LeaderLatch(client, "/leader")) {
                    latch.start();
                    latch.await();
                }
            });
            case "counter" -> rivals(far, size, (client, turn) -> {
                if (!new DistributedAtomicLong(client, "/counter", new RetryForever(1)).increment().succeeded())
                    throw new IllegalStateException("an increment has failed");
            });
            case "doubleBarrier" -> rivals(far, size, (client, turn) -> {
                var barrier = new DistributedDoubleBarrier(client, "/rounds/" + turn, RIVALS);
                barrier.enter();
                barrier.leave();
            });
            case "cacheStart" -> {
                var cache = CuratorCache.build(open(far), "/tree");
                yield () -> load(cache, size);
            }
            case "cacheBurst" -> burst(open(far), open(near), size);
            default -> throw new IllegalArgumentException("there is no scenario " + scenario);
        };
    }

    static Work rivals(String address, int size, Turn turn) throws Exception {
        List<Callable<Void>> tasks = new ArrayList<>();
        for (int rival = 0; rival < RIVALS; rival++) {
            CuratorFramework client = open(address);
            tasks.add(() -> {
                for (int at = 0; at * RIVALS < size; at++) turn.take(client, at);
                return null;
            });
        }
        return () -> {
            for (Future<Void> result : Executors.newFixedThreadPool(RIVALS).invokeAll(tasks)) result.get();
        };
    }

    static Work burst(CuratorFramework client, CuratorFramework writer, int size) throws Exception {
        var cache = CuratorCache.build(client, "/tree");
        load(cache, size);
        var changes = new CountDownLatch(size);
        cache.listenable().addListener(CuratorCacheListener.builder().forChanges((old, now) -> changes.countDown()).build());
        List<CuratorOp> sets = new ArrayList<>();
        for (var node : cache.stream().toList())
            sets.add(writer.transactionOp().setData().forPath(node.getPath(), "changed".getBytes()));
        return () -> {
            for (int at = 0; at < size; at += 1000)
                writer.transaction().forOperations(sets.subList(at, Math.min(size, at + 1000)));
            changes.await();
        };
    }

    static void load(CuratorCache cache, int size) throws Exception {
        var loaded = new CountDownLatch(1);
        cache.listenable().addListener(CuratorCacheListener.builder().forInitialized(loaded::countDown).build());
        cache.start();
        loaded.await();
        if (cache.size() != size) throw new IllegalStateException("the cache has " + cache.size() + " znodes");
    }

    static void pass(InterProcessLock lock) throws Exception {
        lock.acquire();
        lock.release();
    }

    static CuratorFramework open(String address) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.builder()
            .connectString(address).ensembleTracker(false).retryPolicy(new RetryForever(100)).build();
        client.start();
        client.blockUntilConnected();
        return client;
    }
}
