import type { Checker, Facts, Observation } from "../observe/observation.ts";

/** S3, S5, S16: a zxid identifies the same txn, with the same predecessor, in every log. */
export class LogAgreement implements Checker {
  readonly name = "log-agreement";
  readonly kinds = ["logged"] as const;

  see(seen: Observation, { history }: Facts): string | undefined {
    if (seen.kind !== "logged") return undefined;
    const contradiction = history.add(seen.zxid, seen.previous, seen.bytes);
    return contradiction && `server ${seen.server}: ${contradiction}`;
  }
}
