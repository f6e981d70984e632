import java.util.Properties;
import org.apache.solr.embedded.JettyConfig;
import org.apache.solr.embedded.JettySolrRunner;

/** One Solr node on the loopback, with the working directory as its home. The argument is the port. */
public final class SolrNode {
  public static void main(String[] args) throws Exception {
    // Stdout is for answers to the test; the log goes to stderr.
    System.setOut(System.err);
    var config = JettyConfig.builder().setPort(Integer.parseInt(args[0])).build();
    var node = new JettySolrRunner(System.getProperty("user.dir"), new Properties(), config);
    try {
      node.start();
    } catch (Exception error) {
      error.printStackTrace();
      // Jetty's threads would keep the JVM alive.
      System.exit(1);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      try {
        node.stop();
      } catch (Exception error) {
        error.printStackTrace();
      }
    }));
    System.err.println("Solr node started");
    Thread.currentThread().join();
  }
}
