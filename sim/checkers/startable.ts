import type { Checker, Observation } from "../observation.ts";

/** S26: a server can start again after a power failure at any moment. */
export class Startable implements Checker {
  readonly name = "startable";
  readonly kinds = ["refused"] as const;

  see(seen: Observation): string | undefined {
    if (seen.kind !== "refused" || seen.isExcused) return undefined;
    return `server ${seen.server} does not start from its own data: ${seen.reason}`;
  }
}
