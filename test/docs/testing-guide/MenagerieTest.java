import static org.junit.jupiter.api.Assertions.*;

import java.net.ServerSocket;
import java.nio.file.*;
import java.util.List;
import java.util.concurrent.*;
import org.apache.zookeeper.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.io.TempDir;

class MenagerieTest {
  static Process server;
  static ZooKeeper zk;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    int port;
    try (var free = new ServerSocket(0)) { port = free.getLocalPort(); }
    Path config = Files.write(dir.resolve("zoo.cfg"),
        List.of("dataDir=" + dir, "clientPort=" + port, "clientPortAddress=127.0.0.1"));
    var command = new ProcessBuilder("menagerie", "server", config.toString());
    command.environment().put("MENAGERIE_PARENT_PID", "" + ProcessHandle.current().pid());
    server = command.redirectErrorStream(true).redirectOutput(dir.resolve("log").toFile()).start();
    var connected = new CountDownLatch(1);
    zk = new ZooKeeper("127.0.0.1:" + port, 30_000, event -> {
      if (event.getState() == Watcher.Event.KeeperState.SyncConnected) connected.countDown();
    });
    if (!connected.await(30, TimeUnit.SECONDS)) fail(Files.readString(dir.resolve("log")));
  }

  @AfterAll
  static void stop() throws Exception {
    zk.close();
    server.destroy();
    server.waitFor();
  }

  @Test
  void registers() throws Exception {
    zk.create("/printer", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
    assertEquals(zk.getSessionId(), zk.exists("/printer", false).getEphemeralOwner());
  }
}
