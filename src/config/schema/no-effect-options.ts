/** A key that is accepted and ignored, because it tunes something that Menagerie does not have. */
export interface NoEffectOption {
  readonly key: string;
  /** Alternative names: system properties without the prefix, and the names used in Apache's guide. */
  readonly aliases?: readonly string[];
  /** True for keys that Apache parses itself instead of turning them into system properties. */
  readonly isNamed?: true;
  readonly meaning: string;
  readonly reason: string;
}

const THREADS = "Menagerie does this work on one thread";
const JAVA = "it applies only to the JVM";
const NEEDS_JAVA = "it needs a JVM, so the server does not start if a class is named";
const NETTY = "Menagerie has only one connection implementation";
const TEST_HOOK = "only Apache's own tests use it";
const KERBEROS = "it applies only to Java's Kerberos login";
const WATCHES = "Menagerie has one watch manager, which needs no tuning";
const PIPELINE = "Menagerie's request pipeline has no such stage";

function row(
  key: string,
  meaning: string,
  reason: string,
  more: Partial<NoEffectOption> = {},
): NoEffectOption {
  return { key, meaning, reason, ...more };
}

const NAMED = { isNamed: true } as const;

/** Keys without effect; the start lists those that are set in one line. */
export const noEffectOptions: readonly NoEffectOption[] = [
  row("serverCnxnFactory", "The connection implementation: NIO or Netty.", NETTY),
  row("nio.numSelectorThreads", "Selector threads.", THREADS),
  row("nio.numWorkerThreads", "Worker threads.", THREADS),
  row("nio.directBufferBytes", "Size of direct buffers.", THREADS),
  row("nio.shutdownTimeout", "Timeout for stopping worker threads.", THREADS),
  row("netty.advancedFlowControl.enabled", "Back-pressure of the Netty factory.", NETTY, {
    aliases: ["advancedFlowControlEnabled"],
  }),
  row("commitProcessor.numWorkerThreads", "Worker threads of the commit processor.", THREADS),
  row("commitProcessor.maxReadBatchSize", "Reads between two commits.", PIPELINE),
  row("commitProcessor.maxCommitBatchSize", "Commits between two reads.", PIPELINE),
  row("commitProcessor.shutdownTimeout", "Timeout for stopping the commit processor.", THREADS),
  row("watchManagerName", "The class that keeps watches.", WATCHES),
  row("watcherCleanThreadsNum", "Threads that clean up dead watchers.", WATCHES),
  row("watcherCleanThreshold", "Dead watchers per cleanup.", WATCHES),
  row("watcherCleanIntervalInSeconds", "Interval between cleanups.", WATCHES),
  row("maxInProcessingDeadWatchers", "Limit of the cleanup backlog.", WATCHES),
  row("bitHashCacheSize", "Cache of the optimized watch manager.", WATCHES),
  row("intBufferStartingSizeBytes", "Initial size of the serializer's buffer.", JAVA),
  row("audit.impl.class", "The class that writes the audit log.", JAVA),
  row("jmx.log4j.disable", "Do not register log4j with JMX.", JAVA),
  row("jmx.log4j.mbean", "Name of the log4j JMX bean.", JAVA),
  row("log.maxfilesize", "Size at which Java's logger rolls its file.", JAVA),
  row("log.maxbackupindex", "Number of files that Java's logger keeps.", JAVA),
  row("root.logger", "Level and appenders of Java's logger.", JAVA),
  row("controllerPort", "Port of the fault-injection controller.", TEST_HOOK),
  row("leader.closeSocketAsync", "Close sockets in a separate thread.", THREADS),
  row("learner.closeSocketAsync", "Close sockets in a separate thread.", THREADS),
  row("learner.asyncSending", "Send in a separate thread.", THREADS),
  row("forward_learner_requests_to_commit_processor_disabled", "Reduce memory use on a learner.", PIPELINE),
  row("follower.skipLearnerRequestToNextProcessor", "Reduce memory use with observer masters.", PIPELINE),
  row("testingonly.initialZxid", "First zxid.", TEST_HOOK),
  row("test.allowDiscontinuousProposals", "Allow gaps between zxids.", TEST_HOOK),
  row("kerberos.shutdownTimeoutMs", "Timeout for stopping the renewal of tickets.", KERBEROS),
  row("kerberos.minReLoginTimeMs", "Minimum time between logins.", KERBEROS),
  row("requireKerberosConfig", "Fail without krb5.conf.", KERBEROS),
  row("kinit", "Program that renews tickets.", KERBEROS),
  row("ssl.sslProvider", "TLS library of the Netty factory.", NETTY),
  row("ssl.context.supplier.class", "A class that creates the TLS context.", NEEDS_JAVA),
  row("ssl.quorum.context.supplier.class", "A class that creates the TLS context.", NEEDS_JAVA),
  row("admin.httpVersion", "The HTTP version that Jetty uses.", "the AdminServer always uses HTTP/1.1"),
  row("quorum.cnxn.threads.size", "Threads for quorum connections.", THREADS, NAMED),
  row("metricsProvider.workerShutdownTimeoutMs", "Timeout for stopping the exporter.", THREADS, NAMED),
  row("metricsProvider.numWorkerThreads", "Ignored since 3.10.", THREADS, NAMED),
  row("metricsProvider.maxQueueSize", "Ignored since 3.10.", THREADS, NAMED),
];
