import { hoursOrDuration } from "../duration-type.ts";
import { type OptionSection, passThrough } from "../option.ts";
import { orNull, text } from "../text-type.ts";
import { integer } from "../value-type.ts";

const HOUR_MS = 3_600_000;
const FULL_INTERVAL_MAX_MS = 3650 * 24 * HOUR_MS;
const OURS = { importance: "should", since: "Menagerie 0.2" } as const;

/** The backups that a server takes by itself. */
export const backupOptions = {
  /** Where the leader or standalone server stores scheduled backups: a directory, a file or `s3://bucket/prefix`. */
  location: passThrough({ key: "backup.to", type: orNull(text("path or URL")), default: null, ...OURS }),
  /** The time between two scheduled backups. */
  intervalMs: passThrough({
    key: "backup.interval",
    type: hoursOrDuration(),
    default: HOUR_MS,
    defaultText: "1h",
    ...OURS,
  }),
  /** The time between two full backups. The backups in between are incremental. */
  fullIntervalMs: passThrough({
    key: "backup.fullInterval",
    type: hoursOrDuration(FULL_INTERVAL_MAX_MS),
    default: 24 * HOUR_MS,
    defaultText: "1d",
    ...OURS,
  }),
  /** How many full backups are kept, each with its incremental backups. */
  keepCount: passThrough({ key: "backup.keep", type: integer("backups", { min: 1 }), default: 7, ...OURS }),
  /** A file whose first line is the password that encrypts the backups. */
  passwordFile: passThrough({
    key: "backup.passwordFile",
    type: orNull(text("path")),
    default: null,
    ...OURS,
  }),
  /** The URL of an S3-compatible store other than Amazon's. */
  s3Endpoint: passThrough({ key: "backup.s3.endpoint", type: orNull(text("URL")), default: null, ...OURS }),
} satisfies OptionSection;
