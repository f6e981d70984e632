import type { RecordedStep } from "./play.ts";

/** The lines of both implementations at one position in a stream. */
export interface Difference {
  /** Counted from 1. Numbers beyond the stream belong to the final inspection and the closing of sessions. */
  readonly step: number;
  readonly action: RecordedStep["action"];
  readonly ours: string;
  readonly theirs: string;
}

/** A deliberate difference that streams provoke, and the exact form that it may take. */
export interface Allowance {
  /** The first cell of its row in docs/compatibility.md. */
  readonly row: string;
  explains(difference: Difference): boolean;
}

/** Sorts adjacent digest entries that have the same permissions, which is what one `auth` entry expands to. */
function sortExpandedEntries(line: string): string {
  return line.replace(/(?<=[[ ])(-?\d+):digest:[^,\]]+(?:, \1:digest:[^,\]]+)+/g, (run) =>
    run.split(", ").sort().join(", "),
  );
}

/** Every difference that the comparison accepts. */
export const ALLOWANCES: readonly Allowance[] = [
  {
    row: "write whose body cannot be decoded",
    explains: ({ action, ours, theirs }) =>
      action === "garbles" && ours === theirs.replace(/\d+(?= err=-5$)/, (zxid) => String(Number(zxid) + 1)),
  },
  {
    row: "order of the entries that an `auth` ACL expands to",
    explains: ({ ours, theirs }) =>
      ours.startsWith("getACL ") && sortExpandedEntries(ours) === sortExpandedEntries(theirs),
  },
];

/** The rows of docs/compatibility.md for differences that are normalized before the comparison. */
export const NORMALIZED_ROWS: readonly string[] = [
  "order of the results of getChildren, getEphemerals and whoAmI",
  "order in which the end of a session deletes its ephemerals",
  "ctime and mtime of a write",
];

/** The rows for what the generator avoids, because Apache would stop or the two sides would diverge permanently. */
export const AVOIDED_ROWS: readonly string[] = [
  "reconnect with a wrong password",
  "createTTL with non-TTL flags and a negative ttl",
  "quota on `/` (`/zookeeper/quota/zookeeper_limits`)",
  "invalid data in a quota's limit znode",
  "opcodes deleteContainer and createSession from a client",
  "multi in which an operation has no path",
  "setWatches with a null path in a list",
  'getAllChildrenNumber on the path ""',
  "ACL entry with a null id, after one with the same permissions and scheme",
  "requests pipelined behind a setACL",
  "addWatch, checkWatches, removeWatches with a null path",
];
