import { epochLimit, smallBuffer } from "../detectors/settings.ts";
import type { Difference } from "../difference.ts";

/** The differences on disk. */
export const DISK_ROWS: readonly Difference[] = [
  {
    case: "epochs above 2,097,151",
    apache: "allowed",
    menagerie: "rejected with an explicit error",
    why: "a zxid must fit in a JavaScript number",
    check: epochLimit,
  },
  {
    case: "a snapshot or log contains a znode larger than `jute.maxbuffer`",
    apache: "refuses to start",
    menagerie: "starts",
    why: "a lowered limit must not make stored data unreadable",
    check: smallBuffer,
  },
];
