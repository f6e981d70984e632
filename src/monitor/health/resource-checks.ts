import { isNearlyFull } from "../../admin/insights.ts";
import { WARNING_FULLNESS } from "../../core/memory/memory-guard.ts";
import type { Expiry } from "../../transport/tls/expiries.ts";
import type { MemberStatus } from "../types.ts";
import type { Check } from "./check.ts";
import { DAY_MS, mebibytes } from "./units.ts";

/** How long before its expiry a certificate or revocation list is reported, at the most. */
const NOTICE_MS = 30 * DAY_MS;
const DESCRIPTOR_SHARE = 0.85;
/** A server reserves this many for itself. Under a low limit, it rejects clients before the share is reached. */
const FREE_DESCRIPTORS_MIN = 128;
const CHILD_LIST_PERCENT = 80;
const COUNTER_HIGH = 2_000_000_000;
/** With the usual timeouts, clients give an attempt up after 1.5 to 10 s. */
export const CONNECTION_WAIT_MS = 2_000;
/** The usage above which a quota is reported. */
export const QUOTA_PERCENT = 90;
const QUOTA_SHARE = QUOTA_PERCENT / 100;

/**
 * When a renewal counts as overdue. Tools renew a certificate with a third of its lifetime left, and a list with as
 * little as a sixth.
 */
export function warningTimeMs({ kind, startMs, endMs }: Pick<Expiry, "kind" | "startMs" | "endMs">): number {
  const noticeSeconds = Math.floor(
    Math.max(0, endMs - startMs) / (kind === "revocation_list" ? 8 : 4) / 1000,
  );
  return endMs - Math.min(NOTICE_MS, noticeSeconds * 1000);
}

/** One of the certificates or znodes whose worst value a gauge reports. */
export interface Measurement {
  readonly name: string;
  readonly value: number;
}

export interface ResourceFacts extends Pick<MemberStatus, "numbers" | "disk"> {
  /** When the facts were read. */
  readonly time: number;
  /** By the name of the gauge. Only the server itself has them. */
  readonly measurements?: Readonly<Record<string, readonly Measurement[]>>;
}

/** The checks of what runs out or goes stale. A server also runs them on itself, for its log. */
export const RESOURCE_CHECKS: readonly Check<ResourceFacts>[] = [
  {
    id: "certificate-expired",
    level: "error",
    when: "A certificate in a key store has expired.",
    meaning: "Open connections go on, but every new handshake fails.",
    fix: "Renew it before you restart any server, for example with menagerie certs renew.",
    ...expiry("certificate_expiry_time", "CertificateExpired", "expired"),
  },
  {
    id: "certificate-expiring",
    level: "warning",
    when: "A certificate in a key store has less than 30 days and a quarter of its lifetime left.",
    meaning: "New connections will fail once it expires.",
    fix: "Renew it, for example with menagerie certs renew.",
    ...expiry("certificate_expiry_time", "CertificateExpiring", "expiring"),
  },
  {
    id: "authority-expiring",
    level: "warning",
    when: "A trusted CA has less than 30 days and a quarter of its lifetime left, or has expired.",
    meaning: "Menagerie and Java go on trusting it, but other clients reject all its certificates.",
    fix: "Run menagerie apply --replace-cas. Without init, first give all servers the new CA and its revocation list, then new certificates, and then remove the old CA.",
    ...expiry("authority_expiry_time", "AuthorityExpiring", "either"),
  },
  {
    id: "revocation-list-expired",
    level: "error",
    when: "A revocation list is past its next update.",
    meaning: "Every certificate of its CA is rejected in new handshakes.",
    fix: "Install a new list from the CA on every server.",
    ...expiry("revocation_list_expiry_time", "RevocationListExpired", "expired"),
  },
  {
    id: "revocation-list-expiring",
    level: "warning",
    when: "A revocation list has less than 30 days and an eighth of its lifetime left.",
    meaning: "After that date, every certificate of its CA is rejected.",
    fix: "Install a new list from the CA on every server.",
    ...expiry("revocation_list_expiry_time", "RevocationListExpiring", "expiring"),
  },
  {
    id: "client-certificate-expiring",
    level: "warning",
    when: "The certificate of a connected client has less than 30 days and a quarter of its lifetime left, or has expired.",
    meaning: "After that date the client cannot reconnect, so it loses its session with its connection.",
    fix: "Renew it, for example with menagerie certs renew, and reconnect the client. The server's log has its subject.",
    ...expiry("client_certificate_expiry_time", "ClientCertificateExpiring", "either"),
  },
  {
    id: "tls-reload-failing",
    level: "warning",
    when: "A server cannot load its changed key store, trust store or revocation list.",
    meaning:
      "It uses the earlier files, so renewals and revocations have no effect. It would not start again.",
    fix: "Do not restart it. Its log and menagerie check name the file. Replace that, for example with menagerie apply.",
    alerts: [{ name: "TlsReloadFailing", expr: "tls_reload_failing > 0", for: "1m" }],
    find: (facts) =>
      measured(facts, "tls_reload_failing", "TLS").map(
        ({ name, value }) => value > 0 && `The files of ${name} cannot be reloaded.`,
      ),
  },
  {
    id: "backup-failing",
    level: "warning",
    when: "The last scheduled backup has failed.",
    meaning: "A restore would lose all writes since the last successful backup.",
    fix: "The server's log gives the reason. The server retries within five minutes.",
    alerts: [{ name: "BackupFailing", expr: "backup_failures > 0", for: "10m" }],
    find: ({ numbers: { backup_failures: count = 0 } }) =>
      count > 0 && `Scheduled backups fail. Failures since the last success: ${count}.`,
  },
  {
    id: "backup-overdue",
    level: "warning",
    when: "A scheduled backup is two intervals late.",
    meaning: "Backups hang, fail, or take much longer than backup.interval.",
    fix: "Check that backup.to is reachable, and read the log of the server that takes the backups.",
    alerts: [
      // The Helm chart replaces 3600 with backup.interval. Unlike the gauge, this also fires without a leader.
      {
        name: "BackupOverdue",
        // A success that is dated a day ahead counts as none, because it would hide every later one.
        expr: "time() - max by (job) (backup_last_success_time < time() + 86400 or backup_last_success_time * 0) > 3 * 3600",
        for: "15m",
        summary: "No server of {{ $labels.job }} has stored a backup for three intervals",
      },
    ],
    find: ({ numbers: { backup_missed_intervals: count = 0 } }) =>
      count >= 2 && `The scheduled backup is ${count} intervals late.`,
  },
  {
    id: "backup-hole",
    level: "warning",
    when: "A hole has arisen in the scheduled backups in the last 24 hours, other than by a restore.",
    meaning:
      "No point in time within the hole can be restored. The log of the backup's source did not reach the previous backup, or that is damaged.",
    fix: "menagerie backup list shows the period. Keep logs for longer than backup.interval, for example with history.keep. The warning ends by itself.",
    alerts: [{ name: "BackupHole", expr: "backup_recent_holes > 0" }],
    find: ({ numbers: { backup_recent_holes: count = 0 } }) =>
      count > 0 && `The backups have a hole. New holes in the last 24 hours: ${count}.`,
  },
  {
    id: "server-disk-nearly-full",
    level: "warning",
    when: "A data directory of a Menagerie server has less than 20 % and less than 10 GiB of free space, including what the server can delete.",
    meaning: "A server stops when it cannot write its log.",
    fix: "Run menagerie purge, set autopurge.purgeInterval, or enlarge the disk. Never delete logs by hand.",
    alerts: [
      {
        name: "DiskNearlyFull",
        expr: "(menagerie_disk_free_bytes + menagerie_disk_reclaimable_bytes) < clamp_max(menagerie_disk_size_bytes / 5, 10 * 2 ^ 30) or menagerie_disk_free_bytes + menagerie_disk_reclaimable_bytes < menagerie_disk_needed_bytes",
        for: "1m",
        summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B free in {{ $labels.directory }}",
      },
    ],
    find: ({ disk }) =>
      disk !== undefined &&
      isNearlyFull(disk.freeBytes + (disk.reclaimableBytes ?? 0), disk.totalBytes) &&
      `Its disk is nearly full. It has ${mebibytes(disk.freeBytes)} free.`,
  },
  {
    id: "descriptors-nearly-used",
    level: "warning",
    when: "A server uses over 85 % of its file descriptors, or has fewer than 128 left.",
    meaning: "At the limit it can neither accept a client nor open its next log.",
    fix: "Raise the limit (ulimit -n, or LimitNOFILE), or find the leaking client with menagerie top.",
    alerts: [
      {
        name: "FewFileDescriptors",
        expr: `open_file_descriptor_count / max_file_descriptor_count > ${DESCRIPTOR_SHARE} or (max_file_descriptor_count > 0) - open_file_descriptor_count < ${FREE_DESCRIPTORS_MIN}`,
        for: "5m",
      },
    ],
    find: ({ numbers: { open_file_descriptor_count: open = 0, max_file_descriptor_count: limit = 0 } }) =>
      limit > 0 &&
      open > Math.min(DESCRIPTOR_SHARE * limit, limit - FREE_DESCRIPTORS_MIN) &&
      `It uses ${open} of ${limit} file descriptors.`,
  },
  {
    id: "tree-memory-low",
    level: "warning",
    when: "The tree of a Menagerie server takes over 80 % of its memory limit.",
    meaning: "At the limit, writes that grow the tree fail with APIERROR, except for small ephemerals.",
    fix: "Find what fills the tree with menagerie du, or give all members more memory and raise treeMemoryLimit if it is set.",
    alerts: [
      {
        name: "TreeMemoryLow",
        expr: `tree_memory_bytes / (tree_memory_limit_bytes > 0) > ${WARNING_FULLNESS}`,
      },
      {
        name: "TreeFull",
        expr: "increase(tree_memory_rejected_writes[5m]) > 0",
        summary: "{{ $labels.instance }} rejects writes because the tree has reached its memory limit",
        isCritical: true,
      },
    ],
    find: ({ numbers: { tree_memory_bytes: bytes = 0, tree_memory_limit_bytes: limit = 0 } }) =>
      limit > 0 &&
      bytes > WARNING_FULLNESS * limit &&
      `Its tree takes ${Math.round((100 * bytes) / limit)} % of its memory limit of ${mebibytes(limit)}.`,
  },
  {
    id: "process-memory-low",
    level: "warning",
    when: "A Menagerie server uses over 85 % of its memory or heap after a garbage collection.",
    meaning:
      "Backups and history queries fail. With further growth, the server disconnects the largest clients.",
    fix: "Give the server more memory, or find the clients with the most watches with menagerie sessions.",
    alerts: [{ name: "ProcessMemoryLow", expr: "memory_shortage > 0", for: "1m" }],
    find: ({ numbers }) => numbers.memory_shortage === 1 && "Its process is short of memory.",
  },
  {
    id: "connections-waiting",
    level: "warning",
    when: "In the last minute, a new connection has waited over 2 s for a Menagerie server to start its handshake.",
    meaning:
      "More clients reconnect at once than the server can admit in time. With a few more, sessions expire.",
    fix: "Give the servers more processor time, spread the clients over more members or observers, or lengthen the sessions.",
    alerts: [{ name: "ConnectionsWaiting", expr: `recent_connection_wait_ms > ${CONNECTION_WAIT_MS}` }],
    find: ({ numbers: { recent_connection_wait_ms: waitMs = 0 } }) =>
      waitMs > CONNECTION_WAIT_MS && `New connections have waited for up to ${(waitMs / 1000).toFixed(1)} s.`,
  },
  {
    id: "children-near-limit",
    level: "warning",
    when: "The list of a znode's children is above 80 % of jute.maxbuffer.",
    meaning: "Beyond the limit, Java clients cannot list the children, not even to delete them.",
    fix: "Locate them with menagerie du. Delete unused ones with menagerie find, or spread them over several parents.",
    alerts: [
      { name: "ChildListNearLimit", expr: `child_list_limit_percent > ${CHILD_LIST_PERCENT}`, for: "5m" },
    ],
    find: (facts) =>
      measured(facts, "child_list_limit_percent", "a znode").map(
        ({ name, value }) =>
          value > CHILD_LIST_PERCENT && `The child list of ${name} takes ${value} % of jute.maxbuffer.`,
      ),
  },
  {
    id: "sequence-near-overflow",
    level: "warning",
    when: "The child counter of a znode is above 2,000,000,000, or has overflowed.",
    meaning: "After 2,147,483,647, sequential names no longer increase, which breaks locks and queues.",
    fix: "Pause its users, delete the parent, and create it again.",
    alerts: [{ name: "SequenceCounterNearEnd", expr: `menagerie_high_sequence_counter > ${COUNTER_HIGH}` }],
    find: (facts) =>
      measured(facts, "high_sequence_counter", "a znode").map(
        ({ name, value }) => value > COUNTER_HIGH && `The sequence counter of ${name} is ${value}.`,
      ),
  },
  {
    id: "container-backlog",
    level: "warning",
    when: "Deleting the empty containers and expired TTL znodes takes over 10 s, and longer than their check interval.",
    meaning: "They accumulate faster than the server deletes them, and fill the tree.",
    fix: "Remove or raise znode.container.maxPerMinute on all members. If it is not set, check their disks.",
    alerts: [{ name: "ContainerBacklog", expr: "container_backlog > 0", for: "5m" }],
    find: ({ numbers: { container_backlog: count = 0 } }) =>
      count > 0 && `About ${count} empty containers or expired TTL znodes await deletion.`,
  },
  {
    id: "quota-nearly-used",
    level: "warning",
    when: "A subtree uses more than 90 % of its quota.",
    meaning:
      "Beyond an enforced hard limit, writes fail. Beyond a soft limit, the server only logs warnings.",
    fix: "Delete what is not needed, or raise the quota with setquota.",
    alerts: [
      {
        name: "QuotaAlmostUsed",
        expr: `quota_count_usage_per_namespace / quota_count_limit_per_namespace > ${QUOTA_SHARE} or quota_bytes_usage_per_namespace / quota_bytes_limit_per_namespace > ${QUOTA_SHARE}`,
        for: "5m",
        summary: "/{{ $labels.key }} uses more than 90 % of its quota",
      },
      { name: "FullestQuotaAlmostUsed", expr: `fullest_quota_percent > ${QUOTA_PERCENT}`, for: "5m" },
    ],
    find: (facts) => {
      const quotas = measured(facts, "fullest_quota_percent", "a subtree");
      if (quotas.every(({ value }) => value === 0)) return summedQuotaProblems(facts);
      return quotas.map(
        ({ name, value }) => value > QUOTA_PERCENT && `The quota of ${name} is ${value} % used.`,
      );
    },
  },
  {
    id: "quota-not-enforced",
    level: "warning",
    when: "There is a hard quota, but enforceQuota is off.",
    meaning: "The quota refuses nothing.",
    fix: "Set enforceQuota=true on all servers.",
    alerts: [{ name: "QuotaNotEnforced", expr: "unenforced_quotas > 0", for: "5m" }],
    find: (facts) =>
      measured(facts, "unenforced_quotas", "a subtree").map(
        ({ name, value }) => value > 0 && `The hard quota of ${name} is not enforced.`,
      ),
  },
];

/** Apache ZooKeeper reports only the sums for each top-level znode. */
function summedQuotaProblems({ numbers }: ResourceFacts): (string | false)[] {
  return Object.keys(numbers).map((name) => {
    const [, top, unit] = /^(.*)_quota_(count|bytes)_limit_per_namespace$/.exec(name) ?? [];
    const limit = top === undefined ? 0 : numbers[name]!;
    if (limit <= 0) return false;
    const used = numbers[`${top}_quota_${unit}_usage_per_namespace`] ?? 0;
    return (
      used > QUOTA_SHARE * limit &&
      `The quotas in /${top} have ${used} of ${limit} ${unit === "count" ? "znodes" : unit} in use.`
    );
  });
}

function measured(
  { measurements, numbers }: ResourceFacts,
  gauge: string,
  name: string,
): readonly Measurement[] {
  return measurements?.[gauge] ?? (gauge in numbers ? [{ name, value: numbers[gauge]! }] : []);
}

/** The test and the alert for a gauge with a Unix time in seconds. */
function expiry(
  gauge: string,
  alert: string,
  stage: "expiring" | "expired" | "either",
): Pick<Check<ResourceFacts>, "find" | "alerts"> {
  const noticeMs = stage === "expired" ? 0 : NOTICE_MS;
  const subject = `The ${gauge.replace("_expiry_time", "").replace("_", " ")}`;
  const warning = gauge.replace("_expiry_", "_warning_");
  const unlessEarly = stage === "expired" ? "" : ` unless ${warning} > time()`;
  return {
    alerts: [
      {
        name: alert,
        expr: `${gauge} - time() < ${noticeMs / 1000}${stage === "expiring" ? " >= 0" : ""}${unlessEarly}`,
      },
    ],
    find: (facts) =>
      measured(facts, gauge, subject).map(({ name, value }) => {
        const leftMs = value * 1000 - facts.time;
        if (leftMs >= 0 && (facts.numbers[warning] ?? 0) * 1000 > facts.time) return false;
        if (leftMs >= noticeMs || (leftMs < 0 && stage === "expiring")) return false;
        return `${name} ${leftMs < 0 ? "expired" : "expires"} on ${new Date(value * 1000).toUTCString()}.`;
      }),
  };
}
