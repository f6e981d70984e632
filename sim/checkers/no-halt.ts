import type { Checker, Observation } from "../observe/observation.ts";

/** No server stops serving to protect data, as long as no disk forgets a txn that it has acknowledged. */
export class NoHalt implements Checker {
  readonly name = "no-halt";
  readonly kinds = ["logLine"] as const;

  see(seen: Observation): string | undefined {
    if (seen.kind !== "logLine" || !seen.message.includes("stopped serving to protect data"))
      return undefined;
    return `server ${seen.server}: ${seen.message}`;
  }
}
