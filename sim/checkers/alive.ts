import type { Checker, Observation } from "../observe/observation.ts";

/** No server exits by itself, for example on a broken invariant, unless a disk fault was injected. */
export class Alive implements Checker {
  readonly name = "alive";
  readonly kinds = ["failed"] as const;

  see(seen: Observation): string | undefined {
    if (seen.kind !== "failed" || seen.isExpected) return undefined;
    return `server ${seen.server} ended by itself: ${seen.reason}`;
  }
}
