import type { Importance } from "../option.ts";

/** A key that is accepted and ignored, because it tunes something that Menagerie does not have. */
export interface NoEffectOption {
  readonly key: string;
  /** Alternative names: system properties without the prefix, and the names used in Apache's guide. */
  readonly aliases?: readonly string[];
  /** True for keys that Apache parses itself instead of turning them into system properties. */
  readonly isNamed?: true;
  readonly importance: Importance;
  readonly since: string;
  readonly meaning: string;
  readonly reason: string;
}

const THREADS = "Menagerie does this work on one thread";
const JAVA = "it applies only to the JVM";
const NETTY = "Menagerie has only one connection implementation";
const TEST_HOOK = "only Apache's own tests use it";
const KERBEROS = "it applies only to Java's Kerberos login";
const WATCHES = "Menagerie has one watch manager, which needs no tuning";
const PIPELINE = "Menagerie's request pipeline has no such stage";

function row(
  importance: Importance,
  since: string,
  key: string,
  meaning: string,
  reason: string,
  more: Pick<NoEffectOption, "aliases" | "isNamed"> = {},
): NoEffectOption {
  return { key, importance, since, meaning, reason, ...more };
}

const jvm = (
  since: string,
  key: string,
  meaning: string,
  reason: string,
  ...aliases: string[]
): NoEffectOption => row("jvm-only", since, key, meaning, reason, aliases.length === 0 ? {} : { aliases });

/** Keys without effect; the start lists those that are set in one line. */
export const noEffectOptions: readonly NoEffectOption[] = [
  row("should", "3.4", "serverCnxnFactory", "The connection implementation: NIO or Netty.", NETTY),
  jvm("3.5", "nio.numSelectorThreads", "Selector threads.", THREADS),
  jvm("3.5", "nio.numWorkerThreads", "Worker threads.", THREADS),
  jvm("3.5", "nio.directBufferBytes", "Size of direct buffers.", THREADS),
  jvm("3.5", "nio.shutdownTimeout", "Timeout for stopping worker threads.", THREADS),
  jvm(
    "3.6",
    "netty.advancedFlowControl.enabled",
    "Back-pressure of the Netty factory.",
    NETTY,
    "advancedFlowControlEnabled",
  ),
  jvm("3.5", "commitProcessor.numWorkerThreads", "Worker threads of the commit processor.", THREADS),
  jvm("3.6", "commitProcessor.maxReadBatchSize", "Reads between two commits.", PIPELINE),
  jvm("3.6", "commitProcessor.maxCommitBatchSize", "Commits between two reads.", PIPELINE),
  jvm("3.5", "commitProcessor.shutdownTimeout", "Timeout for stopping the commit processor.", THREADS),
  jvm("3.6", "watchManagerName", "The class that keeps watches.", WATCHES),
  jvm("3.6", "watcherCleanThreadsNum", "Threads that clean up dead watchers.", WATCHES),
  jvm("3.6", "watcherCleanThreshold", "Dead watchers per cleanup.", WATCHES),
  jvm("3.6", "watcherCleanIntervalInSeconds", "Interval between cleanups.", WATCHES),
  jvm("3.6", "maxInProcessingDeadWatchers", "Limit of the cleanup backlog.", WATCHES),
  jvm("3.6", "bitHashCacheSize", "Cache of the optimized watch manager.", WATCHES),
  jvm("3.6", "intBufferStartingSizeBytes", "Initial size of the serializer's buffer.", JAVA),
  jvm("3.6", "audit.impl.class", "The class that writes the audit log.", JAVA),
  jvm("3.4", "jmx.log4j.disable", "Do not register log4j with JMX.", JAVA),
  jvm("3.4", "jmx.log4j.mbean", "Name of the log4j JMX bean.", JAVA),
  jvm("3.0", "log.maxfilesize", "Size at which Java's logger rolls its file.", JAVA),
  jvm("3.0", "log.maxbackupindex", "Number of files that Java's logger keeps.", JAVA),
  jvm("3.0", "root.logger", "Level and appenders of Java's logger.", JAVA),
  jvm("3.6", "controllerPort", "Port of the fault-injection controller.", TEST_HOOK),
  jvm("3.7", "leader.closeSocketAsync", "Close sockets in a separate thread.", THREADS),
  jvm("3.7", "learner.closeSocketAsync", "Close sockets in a separate thread.", THREADS),
  jvm("3.7", "learner.asyncSending", "Send in a separate thread.", THREADS),
  jvm(
    "3.7",
    "forward_learner_requests_to_commit_processor_disabled",
    "Reduce memory use on a learner.",
    PIPELINE,
  ),
  jvm(
    "3.7",
    "follower.skipLearnerRequestToNextProcessor",
    "Reduce memory use with observer masters.",
    PIPELINE,
  ),
  row("rarely", "3.4", "testingonly.initialZxid", "First zxid.", TEST_HOOK),
  row("rarely", "3.7", "test.allowDiscontinuousProposals", "Allow gaps between zxids.", TEST_HOOK),
  row("rarely", "3.7", "kerberos.canonicalizeHostNames", "Canonicalise the hosts of server lines.", KERBEROS),
  jvm("3.9", "kerberos.minReLoginTimeMs", "Minimum time between logins.", KERBEROS),
  jvm("3.4", "requireKerberosConfig", "Fail without krb5.conf.", KERBEROS),
  jvm("3.4", "kinit", "Program that renews tickets.", KERBEROS),
  jvm("3.9", "ssl.sslProvider", "TLS library of the Netty factory.", NETTY),
  jvm("3.5.5", "ssl.context.supplier.class", "A class that creates the TLS context.", JAVA),
  jvm("3.5.5", "ssl.quorum.context.supplier.class", "A class that creates the TLS context.", JAVA),
  jvm(
    "3.6",
    "admin.httpVersion",
    "The HTTP version that Jetty uses.",
    "the AdminServer always uses HTTP/1.1",
  ),
  row("jvm-only", "3.4.10", "quorum.cnxn.threads.size", "Threads for quorum connections.", THREADS, {
    isNamed: true,
  }),
  row(
    "jvm-only",
    "3.7.1",
    "metricsProvider.workerShutdownTimeoutMs",
    "Timeout for stopping the exporter.",
    THREADS,
    {
      isNamed: true,
    },
  ),
  row("jvm-only", "3.7", "metricsProvider.numWorkerThreads", "Ignored since 3.10.", THREADS, {
    isNamed: true,
  }),
  row("jvm-only", "3.7", "metricsProvider.maxQueueSize", "Ignored since 3.10.", THREADS, { isNamed: true }),
];
