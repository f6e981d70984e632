import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.RetryNTimes;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

/** Holds and waits with Curator's recipes below /curator: StandingRecipes ADDRESS. Prints `ready`, and keeps running. */
public final class StandingRecipes {
    public static void main(String[] args) throws Exception {
        CuratorFramework holder = connect(args[0]);
        CuratorFramework waiter = connect(args[0]);
        new InterProcessMutex(holder, "/curator/mutex").acquire();
        for (int i = 0; i < 2; i++) {
            new InterProcessReadWriteLock(holder, "/curator/read-write").readLock().acquire();
            new InterProcessSemaphoreV2(holder, "/curator/semaphore", 2).acquire();
        }
        LeaderLatch latch = new LeaderLatch(holder, "/curator/latch", "first");
        latch.start();
        latch.await();
        new LeaderLatch(waiter, "/curator/latch", "second").start();
        for (int i = 0; i < 3; i++) {
            new SimpleDistributedQueue(holder, "/curator/queue").offer(("job " + i).getBytes());
        }
        ServiceInstance<Void> instance = ServiceInstance.<Void>builder().name("web").address("10.0.0.1").port(80).build();
        ServiceDiscoveryBuilder.builder(Void.class).client(holder).basePath("/curator/services").thisInstance(instance)
            .build().start();

        // These threads keep the process running.
        ExecutorService threads = Executors.newCachedThreadPool();
        threads.submit(() -> new InterProcessSemaphoreV2(waiter, "/curator/semaphore", 2).acquire());
        threads.submit(() -> new InterProcessMutex(waiter, "/curator/mutex").acquire(1, TimeUnit.DAYS));
        threads.submit(() -> new InterProcessReadWriteLock(waiter, "/curator/read-write").writeLock()
            .acquire(1, TimeUnit.DAYS));
        System.out.println("ready");
    }

    private static CuratorFramework connect(String address) {
        CuratorFramework zk = CuratorFrameworkFactory.newClient(address, new RetryNTimes(200, 50));
        zk.start();
        return zk;
    }
}
