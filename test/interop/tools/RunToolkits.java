import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.lang.reflect.*;
import java.util.*;
import org.apache.zookeeper.server.SnapshotFormatter;
import org.apache.zookeeper.util.ServiceUtils;

/** Runs many calls of Apache's toolkits in one JVM. It reads [[class, input, arguments...]] and prints the outcomes. */
public class RunToolkits {
    static class Exit extends Error {
        final int code;

        Exit(int code) {
            this.code = code;
        }
    }

    public static void main(String[] args) throws Exception {
        ObjectMapper json = new ObjectMapper();
        PrintStream results = System.out;
        ServiceUtils.setSystemExitProcedure(code -> { throw new Exit(code); });
        List<Object> outcomes = new ArrayList<>();
        for (String[] call : json.readValue(System.in, String[][].class)) outcomes.add(run(call));
        json.writeValue(results, outcomes);
    }

    static Object run(String[] call) throws Exception {
        // This counter would otherwise continue from the previous call.
        Field inode = SnapshotFormatter.class.getDeclaredField("INODE_IDX");
        inode.setAccessible(true);
        inode.set(null, 1000);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        System.setIn(new ByteArrayInputStream(call[1].getBytes("UTF-8")));
        System.setOut(new PrintStream(out, true, "UTF-8"));
        System.setErr(new PrintStream(err, true, "UTF-8"));
        int code = 0;
        try {
            Method main = Class.forName("org.apache.zookeeper.server." + call[0]).getMethod("main", String[].class);
            main.invoke(null, (Object) Arrays.copyOfRange(call, 2, call.length));
        } catch (InvocationTargetException thrown) {
            if (thrown.getCause() instanceof Exit) {
                code = ((Exit) thrown.getCause()).code;
            } else {
                code = 1;
                System.err.print("uncaught " + thrown.getCause());
            }
        }
        return Map.of("code", code, "stdout", out.toString("UTF-8"), "stderr", err.toString("UTF-8"));
    }
}
