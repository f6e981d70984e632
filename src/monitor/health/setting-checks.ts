import type { Check } from "./check.ts";
import type { OptionValues } from "./option-values.ts";
import { DAY_MS, GIB, MIB, MINUTE_MS, mebibytes } from "./units.ts";

/** The checks of values that a server accepts, but that endanger data or availability. */
export const SETTING_CHECKS: readonly Check<OptionValues>[] = [
  {
    id: "force-sync-off",
    level: "warning",
    when: "forceSync is off.",
    meaning: "A power failure can lose acknowledged writes.",
    fix: "Remove forceSync=no. If writes are then too slow, give dataLogDir a fast device of its own.",
    find: ({ storage }) => !storage.syncsLog && "Writes are acknowledged before they are on the disk.",
  },
  {
    id: "digest-off",
    level: "warning",
    when: "digest.enabled is false.",
    meaning: "If the data of this server diverges from that of the others, this is not detected.",
    fix: "Remove the setting from all servers.",
    find: ({ tree }) => !tree.hasDigest && "The tree digest is off.",
  },
  {
    id: "empty-snapshot-trusted",
    level: "warning",
    when: "snapshot.trust.empty is still on.",
    meaning:
      "The option is meant for one start after an upgrade from 3.4. Later it can hide a loss of snapshots.",
    fix: "Remove the setting once the server has written a snapshot.",
    find: ({ storage }) => storage.trustsEmptySnapshot && "The server may start without a snapshot.",
  },
  {
    id: "tick-too-short",
    level: "warning",
    when: "tickTime is below 100 ms.",
    meaning: "All timeouts are multiples of the tick, so a short pause ends sessions and starts elections.",
    fix: "Write the value in milliseconds. The usual one is 2000.",
    find: ({ sessions }) => sessions.tickTimeMs < 100 && `tickTime is ${sessions.tickTimeMs} ms.`,
  },
  {
    id: "sync-limit-short",
    level: "warning",
    when: "syncLimit amounts to less than 1 s.",
    meaning: "One slow disk write or garbage collection drops a follower from the quorum.",
    fix: "Raise syncLimit on all members. The usual value amounts to 10 s.",
    find: (values) =>
      syncLimitMs(values) > 0 &&
      syncLimitMs(values) < 1000 &&
      `syncLimit amounts to ${syncLimitMs(values)} ms.`,
  },
  {
    id: "sync-limit-long",
    level: "warning",
    when: "syncLimit amounts to more than 2 minutes.",
    meaning: "If the leader hangs or loses power, no write succeeds for that long.",
    fix: "Write syncLimit in ticks, not in milliseconds. The usual value is 5.",
    find: (values) =>
      syncLimitMs(values) > 2 * MINUTE_MS && `syncLimit amounts to ${syncLimitMs(values) / 1000} s.`,
  },
  {
    id: "init-limit-below-sync-limit",
    level: "warning",
    when: "initLimit is smaller than syncLimit.",
    meaning:
      "A follower gets less time to fetch the whole tree than to answer one ping, so it may never join.",
    fix: "Check whether the two values are swapped. The usual ones are initLimit=10 and syncLimit=5.",
    find: ({ ensemble: { initLimitTicks: init, syncLimitTicks: sync } }) =>
      init > 0 && init < sync && `initLimit is ${init} ticks, and syncLimit is ${sync} ticks.`,
  },
  {
    id: "session-timeout-below-tick",
    level: "warning",
    when: "minSessionTimeout is shorter than one tick.",
    meaning:
      "Followers report live sessions only twice per tick, so such a short session can expire while in use.",
    fix: "Set minSessionTimeout to at least two ticks, or lower tickTime.",
    find: ({ sessions: { timeoutMinMs, tickTimeMs } }) =>
      timeoutMinMs >= 0 &&
      timeoutMinMs < tickTimeMs &&
      `minSessionTimeout is ${timeoutMinMs} ms, and tickTime is ${tickTimeMs} ms.`,
  },
  {
    id: "session-timeout-capped",
    level: "warning",
    when: "maxSessionTimeout is below 4 s.",
    meaning:
      "Clients silently get this timeout whatever they ask for, and lose their locks in any short pause.",
    fix: "Raise maxSessionTimeout to the longest timeout that your clients ask for.",
    find: ({ sessions: { timeoutMaxMs } }) =>
      timeoutMaxMs >= 0 && timeoutMaxMs < 4000 && `maxSessionTimeout is ${timeoutMaxMs} ms.`,
  },
  {
    id: "session-timeout-forced-long",
    level: "warning",
    when: "minSessionTimeout is above 1 minute.",
    meaning: "The locks of a client that has crashed stay for that long, whatever timeout it asked for.",
    fix: "Lower minSessionTimeout. To allow long sessions, raise only maxSessionTimeout.",
    find: ({ sessions: { timeoutMinMs } }) =>
      timeoutMinMs > MINUTE_MS && `minSessionTimeout is ${timeoutMinMs} ms.`,
  },
  {
    id: "max-buffer-small",
    level: "warning",
    when: "jute.maxbuffer is below 128 KiB.",
    meaning:
      "Java clients restore their watches in packets of 128 KiB. A client with many watches cannot reconnect.",
    fix: "Write the value in bytes. The default is 1048575.",
    find: ({ requests: { juteMaxBufferBytes: bytes } }) =>
      bytes < MIB / 8 && `jute.maxbuffer is ${bytes} bytes.`,
  },
  {
    id: "max-buffer-large",
    level: "warning",
    when: "jute.maxbuffer is above 64 MiB.",
    meaning: "A few large requests can exhaust the memory, or delay all writes until followers time out.",
    fix: "Keep large values elsewhere. Lower the limit only when no znode or logged transaction needs it.",
    find: ({ requests: { juteMaxBufferBytes: bytes } }) =>
      bytes > 64 * MIB && `jute.maxbuffer is ${mebibytes(bytes)}.`,
  },
  {
    id: "snapshots-too-frequent",
    level: "warning",
    when: "snapCount is below 1,000 transactions.",
    meaning:
      "Under load the server writes its whole tree all the time, which slows the log and fills the disk.",
    fix: "Raise snapCount. The default is 100000.",
    find: ({ storage }) => storage.snapCount < 1000 && `snapCount is ${storage.snapCount}.`,
  },
  {
    id: "snapshots-too-rare",
    level: "warning",
    when: "snapCount is above 10,000,000 transactions.",
    meaning: "A restart has to replay a very long log, and that log cannot be purged.",
    fix: "Lower snapCount. The default is 100000.",
    find: ({ storage }) => storage.snapCount > 10_000_000 && `snapCount is ${storage.snapCount}.`,
  },
  {
    id: "preallocation-huge",
    level: "warning",
    when: "preAllocSize is above 1 GiB.",
    meaning: "Every log file can grow to this size, and so can its copies in backups.",
    fix: "Write the value in KiB, not in bytes. The default is 65536.",
    find: ({ storage }) =>
      storage.preallocateBytes > GIB && `preAllocSize is ${mebibytes(storage.preallocateBytes)}.`,
  },
  {
    id: "purge-too-rare",
    level: "warning",
    when: "autopurge.purgeInterval is above two weeks.",
    meaning: "The disk can fill up long before the next purge.",
    fix: "Write the value in hours, not in seconds or minutes.",
    find: ({ storage: { purgeIntervalMs } }) =>
      purgeIntervalMs > 14 * DAY_MS &&
      `The server purges every ${Math.floor(purgeIntervalMs / DAY_MS)} days.`,
  },
  {
    id: "flush-delay-long",
    level: "warning",
    when: "flushDelay is above 100 ms.",
    meaning: "A write can wait that long before it is even sent to the disk.",
    fix: "Remove flushDelay. Writes that arrive together share one sync without it.",
    find: ({ storage }) => storage.flushDelayMs > 100 && `flushDelay is ${storage.flushDelayMs} ms.`,
  },
  {
    id: "snapshot-sync-forced",
    level: "warning",
    when: "forceSnapshotSync is on.",
    meaning: "Every follower fetches the whole tree after each election, which prolongs the outage.",
    fix: "Remove the setting once the repair that needed it is done.",
    find: ({ ensemble }) => ensemble.forcesSnapshotSync && "As leader, this server always sends snapshots.",
  },
  {
    id: "local-sessions-not-upgraded",
    level: "advice",
    when: "Local sessions are on, but their upgrade is off.",
    meaning: "Clients of this server cannot create ephemeral znodes, so their locks and elections fail.",
    fix: "Set localSessionsUpgradingEnabled=true, unless this server is only for readers.",
    find: ({ sessions }) =>
      sessions.hasLocalSessions && !sessions.upgradesLocalSessions && "localSessionsUpgradingEnabled is off.",
  },
  {
    id: "connections-unlimited",
    level: "advice",
    when: "Neither maxClientCnxns nor maxCnxns sets a limit.",
    meaning: "One client that leaks connections can use up all file descriptors.",
    fix: "Set maxClientCnxns. Behind a proxy, set maxCnxns.",
    find: ({ clients }) =>
      clients.cnxnsPerAddressMax === 0 && clients.cnxnsMax <= 0 && "maxClientCnxns is 0.",
  },
];

function syncLimitMs({ ensemble, sessions }: OptionValues): number {
  return ensemble.syncLimitTicks * sessions.tickTimeMs;
}
