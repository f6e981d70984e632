import { MODE_BUGS } from "../modes/mode-bugs.ts";
import type { KnownBug } from "./known-bug.ts";
import { BUGS_OF_DISKS } from "./of-disks.ts";
import { BUGS_OF_FEATURES } from "./of-features.ts";
import { BUGS_OF_FLOW_CONTROL } from "./of-flow-control.ts";
import { BUGS_OF_HOLDS } from "./of-holds.ts";
import { BUGS_OF_MESSAGES } from "./of-messages.ts";
import { BUGS_OF_MOVES } from "./of-moves.ts";
import { BUGS_OF_SERVICE } from "./of-service.ts";
import { BUGS_OF_SYNC } from "./of-sync.ts";

export type { KnownBug };

/** All known bugs. A bug is always planted on every server. */
export const KNOWN_BUGS: readonly KnownBug[] = [
  ...BUGS_OF_MESSAGES,
  ...BUGS_OF_SYNC,
  ...BUGS_OF_DISKS,
  ...BUGS_OF_SERVICE,
  ...BUGS_OF_HOLDS,
  ...BUGS_OF_FLOW_CONTROL,
  ...BUGS_OF_MOVES,
  ...MODE_BUGS,
  ...BUGS_OF_FEATURES,
];

/** The known bugs by name. */
export const PLANTED_BUGS: ReadonlyMap<string, KnownBug> = new Map(KNOWN_BUGS.map((bug) => [bug.name, bug]));
