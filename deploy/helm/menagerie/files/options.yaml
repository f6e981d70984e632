# Generated from src/config/schema/ by `npm run docs`.
4lw.commands.whitelist: {}
DigestAuthenticationProvider.digestAlg: {}
DigestAuthenticationProvider.enabled: {}
DigestAuthenticationProvider.superDigest: {}
IPAuthenticationProvider.usexforwardedfor: {}
SASLAuthenticationProvider.superPassword: {}
X509AuthenticationProvider.superUser: {}
admin.admitAllCallers: {}
admin.commandURL: {}
admin.dashboard: {"pattern":"(?i)^(on|readonly|off)?$","allowed":"on, readonly, off","booleans":{"true":"on","false":"off"}}
admin.dashboardHosts: {}
admin.enableServer: {}
admin.forceHttps: {}
admin.httpApi: {"pattern":"(?i)^(auto|on|readonly|off)?$","allowed":"auto, on, readonly, off","booleans":{"true":"on","false":"off"}}
admin.httpApiOrigins: {}
admin.httpVersion: {}
admin.idleTimeout: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
admin.initialAdministrator: {}
admin.memberUrls: {}
admin.needClientAuth: {}
admin.portUnification: {}
admin.publishedOnLoopback: {}
admin.publishedPort: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":65535,"allowed":"a whole number (0..65535)"}
admin.rateLimiterIntervalInMS: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
admin.restore.enabled: {}
admin.restore.maxBytes: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":9007199254740991,"allowed":"a whole number (1 or more bytes)"}
admin.serverAddress: {}
admin.serverPort: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":65535,"allowed":"a whole number (0..65535)"}
admin.snapshot.enabled: {}
admin.tlsStores: {"pattern":"(?i)^(quorum|client)?$","allowed":"quorum, client"}
admin.trustLocalCallers: {}
advancedFlowControlEnabled: {}
allowSaslFailedClients: {}
answerOversizeRequests: {}
apacheTiming: {}
audit.enable: {}
audit.impl.class: {}
authProvider.<any>: {}
autopurge.purgeInterval: {}
autopurge.snapRetainCount: {"pattern":"^([+-]?[0-9]+)$","min":-2147483648,"max":2147483647,"allowed":"a whole number (3 or more snapshots)"}
backup.fullInterval: {}
backup.interval: {}
backup.keep: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more backups)"}
backup.passwordFile: {}
backup.s3.endpoint: {}
backup.to: {}
bitHashCacheSize: {}
changeFeed.maxReaders: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more readers)"}
client.certReload: {}
client.portUnification: {}
clientLimits: {}
clientPort: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":65535,"allowed":"a whole number (0..65535)"}
clientPortAddress: {}
clientPortListenBacklog: {"pattern":"^([+-]?[0-9]+)$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more connections)"}
clientTcpKeepAlive: {}
closeSessionTxn.enabled: {}
cnxTimeout: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
commitLogCount: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (500 or more txns)"}
commitProcessor.maxCommitBatchSize: {}
commitProcessor.maxReadBatchSize: {}
commitProcessor.numWorkerThreads: {}
commitProcessor.shutdownTimeout: {}
connectToLearnerMasterLimit: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ticks)"}
connectionDecreaseRatio: {}
connectionDropDecrease: {}
connectionDropIncrease: {}
connectionFreezeTime: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more ms)"}
connectionMaxTokens: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more tokens)"}
connectionTokenFillCount: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more tokens)"}
connectionTokenFillTime: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
connection_throttle_decrease_ratio: {}
connection_throttle_drop_decrease: {}
connection_throttle_drop_increase: {}
connection_throttle_fill_count: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more tokens)"}
connection_throttle_fill_time: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
connection_throttle_freeze_time: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more ms)"}
connection_throttle_global_session_weight: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more tokens)"}
connection_throttle_local_session_weight: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more tokens)"}
connection_throttle_renew_session_weight: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more tokens)"}
connection_throttle_tokens: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more tokens)"}
connection_throttle_weight_enabled: {}
console.threshold: {"pattern":"(?i)^(trace|debug|all|info|warn|error|fatal|off)?$","allowed":"trace, debug, all, info, warn, error, fatal, off","booleans":{"false":"off"}}
controllerPort: {}
dataDir: {}
dataLogDir: {}
datadir.autocreate: {}
db.autocreate: {}
digest.enabled: {}
dynamicConfigFile: {}
electionAlg: {"pattern":"(?i)^(3)$","allowed":"3"}
electionPortBindRetry: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more times)"}
emulate353TTLNodes: {}
enableEagerACLCheck: {}
enforce.auth.enabled: {}
enforce.auth.schemes: {}
enforceQuota: {}
ensembleAuthName: {}
extendedTypesEnabled: {}
fairness.sliceMicros: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more µs)"}
fastleader.maxNotificationInterval: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
fastleader.minNotificationInterval: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
fips-mode: {}
flushDelay: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-9007199254740991,"max":9007199254740991,"allowed":"a whole number (0 or more ms)"}
follower.nodelay: {}
follower.skipLearnerRequestToNextProcessor: {}
forceSnapshotSync: {}
forceSync: {"booleans":{"true":"yes","false":"no"}}
forward_learner_requests_to_commit_processor_disabled: {}
fsync.warningthresholdms: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":9007199254740991,"allowed":"a whole number (0 or more ms)"}
globalOutstandingLimit: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more requests)"}
history.admitAllClients: {}
history.keep: {}
history.recordClients: {}
initLimit: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ticks)"}
intBufferStartingSizeBytes: {}
ioThreads: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+)|[aA][uU][tT][oO])?$","min":0,"max":64,"allowed":"a whole number (0..64 threads, or auto)"}
jaasLoginRenew: {}
java.security.auth.login.config: {}
java.security.krb5.conf: {}
jmx.log4j.disable: {}
jmx.log4j.mbean: {}
jute.maxbuffer.extrasize: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more bytes)"}
jute.maxbuffer: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more bytes)"}
jvm.pause.info-threshold.ms: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":9007199254740991,"allowed":"a whole number (0 or more ms)"}
jvm.pause.monitor: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
jvm.pause.sleep.time.ms: {"pattern":"^([+-]?[0-9]+)$","min":1,"max":9007199254740991,"allowed":"a whole number (1 or more ms)"}
jvm.pause.warn-threshold.ms: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":9007199254740991,"allowed":"a whole number (0 or more ms)"}
keeperDiscovery.enabled: {}
kerberos.canonicalizeHostNames: {}
kerberos.minReLoginTimeMs: {}
kerberos.removeHostFromPrincipal: {}
kerberos.removeRealmFromPrincipal: {}
kerberos.shutdownTimeoutMs: {}
kinit: {}
largeRequestMaxBytes: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more bytes)"}
largeRequestThreshold: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more bytes)"}
leader.ackLoggingFrequency: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more acks)"}
leader.closeSocketAsync: {}
leader.maxConcurrentDiffSyncs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more learners)"}
leader.maxConcurrentSnapSyncs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more learners)"}
leader.maxTimeToWaitForEpoch: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more ms)"}
leader.nodelay: {}
leaderChange.detectionTime: {}
leaderChange.holdTime: {}
leaderConnectDelayDuringRetryMs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
leaderServes: {"booleans":{"true":"yes","false":"no"}}
learner.asyncSending: {}
learner.closeSocketAsync: {}
letAnySaslUserDoX: {}
localSessionsEnabled: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
localSessionsUpgradingEnabled: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
log.dir: {}
log.file: {}
log.format: {"pattern":"(?i)^(text|json)?$","allowed":"text, json"}
log.maxbackupindex: {}
log.maxfilesize: {}
log.threshold: {"pattern":"(?i)^(trace|debug|all|info|warn|error|fatal|off)?$","allowed":"trace, debug, all, info, warn, error, fatal, off","booleans":{"false":"off"}}
maxBatchSize: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more txns)"}
maxClientBacklogBytes: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":9007199254740991,"allowed":"a whole number (0 or more bytes)"}
maxClientCnxns: {"pattern":"^([+-]?[0-9]+)$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more connections)"}
maxCnxns: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more connections)"}
maxConcurrentDiffSyncs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more learners)"}
maxConcurrentSnapSyncs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more learners)"}
maxGetChildrenResponseCacheSize: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more entries)"}
maxInProcessingDeadWatchers: {}
maxResponseCacheSize: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more entries)"}
maxSessionTimeout: {"pattern":"^([+-]?[0-9]+)$","min":-1,"max":2147483647,"allowed":"a whole number (-1 or more ms)"}
maxTimeToWaitForEpoch: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more ms)"}
maxWriteQueuePollTime: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-9007199254740991,"max":9007199254740991,"allowed":"a whole number (-1 or more ms)"}
member.address: {}
member.authFile: {}
member.authScheme: {"pattern":"(?i)^(digest|sasl)?$","allowed":"digest, sasl"}
member.bootstrapUntil: {}
member.id: {}
member.role: {"pattern":"(?i)^(voter|observer)?$","allowed":"voter, observer"}
member.seeds: {}
member.tls: {}
messageTracker.BufferSize: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more messages)"}
messageTracker.Enabled: {}
metricsProvider.className: {}
metricsProvider.exportJvmInfo: {}
metricsProvider.httpHost: {}
metricsProvider.httpPort: {"pattern":"^([+-]?[0-9]+)$","min":-1,"max":65535,"allowed":"a whole number (-1..65535)"}
metricsProvider.httpsPort: {"pattern":"^([+-]?[0-9]+)$","min":-1,"max":65535,"allowed":"a whole number (-1..65535)"}
metricsProvider.maxQueueSize: {}
metricsProvider.numWorkerThreads: {}
metricsProvider.prometheusMetricsSummaryRotateIntervalSeconds: {"pattern":"^([+-]?[0-9]+)$","min":1,"max":2147483647,"allowed":"a whole number (1 or more s)"}
metricsProvider.ssl.ciphersuites: {}
metricsProvider.ssl.crl.location: {}
metricsProvider.ssl.enabledProtocols: {}
metricsProvider.ssl.keyStore.location: {}
metricsProvider.ssl.keyStore.password: {}
metricsProvider.ssl.keyStore.type: {}
metricsProvider.ssl.need.client.auth: {}
metricsProvider.ssl.trustStore.location: {}
metricsProvider.ssl.trustStore.password: {}
metricsProvider.ssl.trustStore.type: {}
metricsProvider.ssl.want.client.auth: {}
metricsProvider.workerShutdownTimeoutMs: {}
minSessionTimeout: {"pattern":"^([+-]?[0-9]+)$","min":-1,"max":2147483647,"allowed":"a whole number (-1 or more ms)"}
multiAddress.enabled: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
multiAddress.reachabilityCheckEnabled: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
multiAddress.reachabilityCheckTimeoutMs: {"pattern":"^([+-]?[0-9]+)$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
multiRead.maxOps: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more reads)"}
multiRead.maxResponseBytes: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-9007199254740991,"max":9007199254740991,"allowed":"a whole number (0 or more bytes)"}
netty.advancedFlowControl.enabled: {}
netty.server.earlyDropSecureConnectionHandshakes: {}
netty.server.outstandingHandshake.limit: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more handshakes)"}
nio.directBufferBytes: {}
nio.numSelectorThreads: {}
nio.numWorkerThreads: {}
nio.sessionlessCnxnTimeout: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
nio.shutdownTimeout: {}
observer.election.DelayMs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
observer.reconnectDelayMs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
observer.syncEnabled: {}
observerMaster.sizeLimit: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more bytes)"}
observerMasterPort: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":65535,"allowed":"a whole number (0..65535)"}
oraclePath: {}
outstandingHandshake.limit: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more handshakes)"}
pathStats.delay: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more min)"}
pathStats.enabled: {}
pathStats.initialDelay: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more min)"}
pathStats.maxDepth: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more levels)"}
pathStats.sampleRate: {}
pathStats.slotCapacity: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more slots)"}
pathStats.slotDuration: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more s)"}
pathStats.topPathMax: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more paths)"}
peerType: {"pattern":"(?i)^(participant|observer)$","allowed":"participant, observer"}
portUnification: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
preAllocSize: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":4194304,"allowed":"a whole number (0..4194304 KB)"}
preferredLeaders: {}
quorum.auth.enableSasl: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
quorum.auth.kerberos.servicePrincipal: {}
quorum.auth.learner.saslLoginContext: {}
quorum.auth.learnerRequireSasl: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
quorum.auth.server.saslLoginContext: {}
quorum.auth.serverRequireSasl: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
quorum.cnxn.threads.size: {}
quorumCnxnTimeoutMs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (-1 or more ms)"}
quorumListenOnAllIPs: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
readonlymode.enabled: {}
reconfigEnabled: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
requestStaleConnectionCheck: {}
requestStaleLatencyCheck: {}
requestThrottleDropStale: {}
requestThrottleLimit: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more requests)"}
requestThrottleStallTime: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
request_stale_connection_check: {}
request_stale_latency_check: {}
request_throttle_drop_stale: {}
request_throttle_max_requests: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more requests)"}
request_throttle_stall_time: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
request_throttler.shutdownTimeout: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
requireKerberosConfig: {}
root.logger: {}
sasl.passwordFile: {}
sasl.serverconfig: {}
secureClientPort: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":65535,"allowed":"a whole number (0..65535)"}
secureClientPortAddress: {}
security.auth_to_local: {}
serializeLastProcessedZxid.enabled: {}
server.realm: {}
serverCnxnFactory: {}
sessionRequireClientSASLAuth: {}
skipACL: {"booleans":{"true":"yes","false":"no"}}
slowRequestThresholdMs: {}
snapCount: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (2 or more txns)"}
snapSizeLimitInKb: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-9007199254740991,"max":9007199254740991,"allowed":"a whole number (0 or more KB)"}
snapshot.compression.method: {"pattern":"(?i)^(|gz|snappy)?$","allowed":"\"\", gz, snappy"}
snapshot.minInterval: {}
snapshot.restTime: {}
snapshot.trust.empty: {}
snapshotSizeFactor: {}
ssl.allowReverseDnsLookup: {}
ssl.allowWeakCertificates: {}
ssl.authProvider: {}
ssl.ciphersuites: {}
ssl.client.keyStore.location: {}
ssl.client.keyStore.password: {}
ssl.client.keyStore.passwordPath: {}
ssl.client.keyStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.clientAuth: {"pattern":"(?i)^(none|want|need)?$","allowed":"none, want, need"}
ssl.clientCertIdSanExtractMatcherGroupIndex: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more)"}
ssl.clientCertIdSanExtractRegex: {}
ssl.clientCertIdSanMatchRegex: {}
ssl.clientCertIdSanMatchType: {"pattern":"(?i)^(1|2|4|6|7|8)?$","allowed":"1, 2, 4, 6, 7, 8"}
ssl.clientCertIdType: {"pattern":"(?i)^(sdn|san)?$","allowed":"sdn, san"}
ssl.clientHostnameVerification: {}
ssl.context.supplier.class: {}
ssl.crl.location: {}
ssl.crl: {}
ssl.enabledProtocols: {}
ssl.handshakeDetectionTimeoutMillis: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
ssl.hostnameVerification: {}
ssl.keyStore.location: {}
ssl.keyStore.password: {}
ssl.keyStore.passwordPath: {}
ssl.keyStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.metricsOnlySubject: {}
ssl.ocsp: {}
ssl.protocol: {}
ssl.quorum.allowReverseDnsLookup: {}
ssl.quorum.allowWeakCertificates: {}
ssl.quorum.ciphersuites: {}
ssl.quorum.client.keyStore.location: {}
ssl.quorum.client.keyStore.password: {}
ssl.quorum.client.keyStore.passwordPath: {}
ssl.quorum.client.keyStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.quorum.clientAuth: {"pattern":"(?i)^(none|want|need)?$","allowed":"none, want, need"}
ssl.quorum.clientHostnameVerification: {}
ssl.quorum.context.supplier.class: {}
ssl.quorum.crl.location: {}
ssl.quorum.crl: {}
ssl.quorum.enabledProtocols: {}
ssl.quorum.handshakeDetectionTimeoutMillis: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
ssl.quorum.hostnameVerification: {}
ssl.quorum.keyStore.location: {}
ssl.quorum.keyStore.password: {}
ssl.quorum.keyStore.passwordPath: {}
ssl.quorum.keyStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.quorum.ocsp: {}
ssl.quorum.protocol: {}
ssl.quorum.server.trustStore.location: {}
ssl.quorum.server.trustStore.password: {}
ssl.quorum.server.trustStore.passwordPath: {}
ssl.quorum.server.trustStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.quorum.trustStore.location: {}
ssl.quorum.trustStore.password: {}
ssl.quorum.trustStore.passwordPath: {}
ssl.quorum.trustStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.server.trustStore.location: {}
ssl.server.trustStore.password: {}
ssl.server.trustStore.passwordPath: {}
ssl.server.trustStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.sslProvider: {}
ssl.trustStore.location: {}
ssl.trustStore.password: {}
ssl.trustStore.passwordPath: {}
ssl.trustStore.type: {"pattern":"(?i)^(jks|pem|pkcs12|bcfks)?$","allowed":"jks, pem, pkcs12, bcfks"}
ssl.x509.clientCertIdSanExtractMatcherGroupIndex: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":2147483647,"allowed":"a whole number (0 or more)"}
ssl.x509.clientCertIdSanExtractRegex: {}
ssl.x509.clientCertIdSanMatchRegex: {}
ssl.x509.clientCertIdSanMatchType: {"pattern":"(?i)^(1|2|4|6|7|8)?$","allowed":"1, 2, 4, 6, 7, 8"}
ssl.x509.clientCertIdType: {"pattern":"(?i)^(sdn|san)?$","allowed":"sdn, san"}
sslContextReload: {}
sslQuorum: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
sslQuorumReloadCertFiles: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
standaloneEnabled: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
superUser.<any>: {}
superUser: {}
syncEnabled: {"pattern":"(?i)^(true|false)$","allowed":"true or false"}
syncLimit: {"pattern":"^([+-]?[0-9]+)$","min":0,"max":2147483647,"allowed":"a whole number (0 or more ticks)"}
tcpKeepAlive: {}
test.allowDiscontinuousProposals: {}
testingonly.initialZxid: {}
throttledOpWaitTime: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
throttled_op_wait_time: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-2147483648,"max":2147483647,"allowed":"a whole number (0 or more ms)"}
tickTime: {"pattern":"^([+-]?[0-9]+)$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
treeMemoryLimit: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":0,"max":9007199254740991,"allowed":"a whole number (0 or more bytes)"}
txnLogSizeLimitInKb: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-9007199254740991,"max":9007199254740991,"allowed":"a whole number (0 or more KB)"}
watchManagerName: {}
watcherCleanIntervalInSeconds: {}
watcherCleanThreadsNum: {}
watcherCleanThreshold: {}
znode.container.checkIntervalMs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more ms)"}
znode.container.maxNeverUsedIntervalMs: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":-9007199254740991,"max":9007199254740991,"allowed":"a whole number (0 or more ms)"}
znode.container.maxPerMinute: {"pattern":"^([+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+))?$","min":1,"max":2147483647,"allowed":"a whole number (1 or more znodes)"}
