import { epochLimit, smallBuffer } from "../detectors/settings.ts";
import type { Difference } from "../difference.ts";

/** The differences on disk. */
export const DISK_ROWS: readonly Difference[] = [
  {
    case: "record in the middle of a log with a wrong end byte, or of length 0",
    apache: "silently drops the record and the rest of the file",
    menagerie: "refuses to start, and reports the file and offset",
    why: "a server must not forget acknowledged writes",
    check: "data",
  },
  {
    case: "damaged log or snapshots on a member of an ensemble",
    apache: "as on a standalone server",
    menagerie:
      "starts despite the damage, and [repairs the data](guides/recovery.md#automatic-repair) from its peers; until then `currentEpoch` ends with `damaged`, which Apache refuses",
    why: "the peers have the lost data, so no operator action is needed",
    check: "data",
  },
  {
    case: "record with a wrong checksum or an impossible length",
    apache: "refuses to start, with a stack trace",
    menagerie: "refuses to start, and reports the file and offset",
    check: "data",
  },
  {
    case: "gap between snapshot and log, or between logs",
    apache: "before 3.9.4: replays across the gap; later releases refuse to start",
    menagerie: "refuses to start, and reports both ends of the gap",
    why: "a server must not forget acknowledged writes",
    check: "data",
  },
  {
    case: "torn (partly written) last record",
    apache: "drops it",
    menagerie: "drops it, logs that, and truncates the file before the first append",
    why: "Apache then reads the same records from the file",
    check: "data",
  },
  {
    case: "newest log of 0 bytes",
    apache: "refuses to start; 3.9.3 and later delete the file",
    menagerie: "ignores the file and removes it before the first append",
    why: "the file holds no records",
    check: "data",
  },
  {
    case: "newest log with an incomplete header",
    apache: "refuses to start",
    menagerie: "treats it as an empty file",
    why: "the file holds no records",
    check: "data",
  },
  {
    case: "an older log of 0 bytes",
    apache: "refuses to start",
    menagerie:
      "ignores the file if a snapshot or other logs cover its transactions; otherwise refuses to start",
    check: "data",
  },
  {
    case: "when a snapshot is taken",
    apache: "whenever `snapCount` rolls the log",
    menagerie:
      "the snapshot and the roll [may wait](internals/storage-format.md#snapshots) for a minute, unless `snapCount` or `snapSizeLimitInKb` is set. A start adds a snapshot only if the next start would need a fourth log",
    why: "a burst of small writes would rewrite a large tree every second",
    check: "always",
  },
  {
    case: "writing a snapshot",
    apache: "overwrites a snapshot of the same name in place",
    menagerie: "writes a temporary file, fsyncs it, renames it, and fsyncs the directory",
    why: "a crash must not destroy a valid snapshot",
    check: "always",
  },
  {
    case: "unreadable newest snapshot",
    apache:
      "uses an older snapshot even if transactions are missing (3.9.4 and later refuse in that case); some kinds of damage abort startup with a stack trace",
    menagerie: "uses an older snapshot if the log covers the gap; otherwise refuses to start",
    check: "data",
  },
  {
    case: "purge",
    apache: "judges whether a snapshot is valid by its last five bytes",
    menagerie: "verifies the checksums of the snapshots that it keeps",
    why: "otherwise a purge could delete the last valid snapshot",
    check: "always",
  },
  {
    case: "a leader's truncation or snapshot removes transactions from a member's history",
    apache: "a truncation deletes them; after a snapshot, the old files stay until a purge",
    menagerie:
      "[sets the old history aside](guides/recovery.md#set-aside-transactions) as `dropped.*`, which Apache ignores",
    why: "the leader may be the one with the wrong data",
    check: "always",
  },
  {
    case: "files named like `log.bak`, `snapshot.old`",
    apache: "count as zxid -1 and are purged",
    menagerie: "left alone",
    why: "they may be an operator's backup",
    check: "data",
  },
  {
    case: "the only file is a truncated snapshot with a zxid above 0",
    apache: "starts with an empty tree",
    menagerie: "refuses to start",
    why: "data has been lost",
    check: "data",
  },
  {
    case: "new epoch whose first record is not number 1",
    apache: "replayed",
    menagerie: "accepted only if the record's digest matches the tree",
    why: "the start of the epoch may be missing",
    check: "data",
  },
  {
    case: "two servers on one directory",
    apache: "allows it, which corrupts the data",
    menagerie: "the second server refuses to start and identifies the first",
    check: "callers",
  },
  {
    case: "TTL znodes with `extendedTypesEnabled` off",
    apache: "deleted at start",
    menagerie: "kept, and reported",
    why: "a forgotten setting must not delete data",
    check: "data",
  },
  {
    case: "epochs above 2,097,151",
    apache: "allowed",
    menagerie: "rejected with an explicit error",
    why: "[a zxid must fit in a JavaScript number](internals/decisions/0002-64-bit-values.md)",
    check: epochLimit,
  },
  {
    case: "a snapshot contains a znode larger than `jute.maxbuffer`",
    apache: "refuses to start",
    menagerie: "starts",
    why: "a lowered limit must not make stored data unreadable",
    check: smallBuffer,
  },
];
