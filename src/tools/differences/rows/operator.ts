import { adminCommand, adminServerOff } from "../detectors/admin.ts";
import { ignoredFlags, jmxExporter, jmxPort, jvmOptions } from "../detectors/java.ts";
import { byteOrderMark, invalidValue, propertyInFile } from "../detectors/settings.ts";
import { type Difference, whenRejected, whenSet } from "../difference.ts";

/** The differences for the operator. */
export const OPERATOR_ROWS: readonly Difference[] = [
  {
    case: "invalid number in a key that Apache passes on as a system property",
    apache: "silently uses the default",
    menagerie: "refuses to start, and reports the file, line, key, value and range",
    check: invalidValue,
  },
  {
    case: "byte order mark at the start of zoo.cfg, or of a line in concatenated files",
    apache: "becomes part of the next key, so that setting is lost",
    menagerie: "ignored",
    check: byteOrderMark,
  },
  {
    case: "`server.1` and `server.01` in one configuration",
    apache: "uses an arbitrary one of the two",
    menagerie: "rejected",
    why: "both lines define the same server",
    check: whenRejected("server-line-repeated", "line-repeated"),
  },
  {
    case: "keys that only system properties can set (`jute.maxbuffer`, `znode.container.*`, …)",
    apache: "cannot be set in zoo.cfg",
    menagerie: "can also be set in zoo.cfg",
    check: propertyInFile,
  },
  {
    case: "`admin.enableServer`",
    apache: "true in 3.8/3.9, false in 3.10",
    menagerie: "false; `npm start` enables it on 127.0.0.1",
    why: "secure by default",
    check: adminServerOff,
  },
  {
    case: "audit line with control characters in a user name",
    apache: "can forge a line",
    menagerie: "escaped",
    check: whenSet("audit-log", /^audit\.enable=true$/i),
  },
  {
    case: "digest hashes in ACLs in the audit log",
    apache: "written",
    menagerie: "replaced by `x`",
    why: "more people have access to the log than to the data",
    check: whenSet("audit-log", /^audit\.enable=true$/i),
  },
  {
    case: "`snapshot` during writes",
    apache: "the file is fuzzy",
    menagerie: "the file contains the state at exactly one zxid",
    why: "a backup has no log that could make a fuzzy snapshot consistent",
    check: adminCommand("snapshot"),
  },
  {
    case: "`snapshot` on a read-only server",
    apache: "is taken",
    menagerie:
      "status 503; [copy the directories](reference/recovery.md#restore-from-a-copied-directory) instead",
    why: "the tree can hold transactions that are never committed",
    check: whenSet("read-only-mode", /^readonlymode\.enabled=true$/i),
  },
  {
    case: "`restore`",
    apache: "changes one server's memory; the zxid can go back",
    menagerie: "is durable, sets the old files aside, and continues at a higher zxid",
    why: "a restart must not bring old data back",
    check: adminCommand("restore"),
  },
  {
    case: "JVM options (`-Xmx`, GC, Java agents, logback)",
    apache: "applied",
    menagerie: "listed in the log and ignored; `ZK_SERVER_HEAP` limits the heap",
    check: jvmOptions,
  },
  {
    case: "flags in `JAVA_OPTS`, `KAFKA_OPTS` or Debian's `environment` file",
    apache: "applied by the start scripts of Debian and Kafka, but not by its own",
    menagerie: "not applied, and named in the log; a security setting among them stops the start",
    why: "other programs on the host use the same variables",
    check: ignoredFlags,
  },
  {
    case: "a JMX exporter (`-javaagent:jmx_prometheus_javaagent.jar`, Jolokia)",
    apache: "serves the JMX beans over HTTP",
    menagerie:
      "does not load it; [its own exporter](guides/monitoring.md#prometheus-and-grafana) has other metric names",
    why: "there is no JVM",
    check: jmxExporter,
  },
  {
    case: "remote JMX (`JMXPORT`, `com.sun.management.jmxremote.port`)",
    apache: "opens the port",
    menagerie: "opens no port",
    why: "there is no JVM",
    check: jmxPort,
  },
];
