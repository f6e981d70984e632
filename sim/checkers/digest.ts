import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/** S20: no server reports a digest mismatch, and every committed txn carries the digest of the expected tree. */
export class Digest implements Checker {
  readonly name = "digest";
  readonly kinds = ["committed", "logLine", "damaged"] as const;
  /** The servers whose files were damaged on purpose. The digest may be how they notice it. */
  readonly #damaged = new Set<number>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "damaged") this.#damaged.add(seen.server);
    if (seen.kind === "logLine" && /digest/i.test(seen.message) && seen.level !== "debug") {
      if (this.#damaged.has(seen.server) && isAboutDamage(seen, facts)) return undefined;
      return `server ${seen.server}: ${seen.message}`;
    }
    const last = seen.kind === "committed" ? seen.txns.at(-1) : undefined;
    if (last === undefined || facts.expected.tree.digests.mismatches === 0) return undefined;
    return `the tree of all decided txns up to ${show(last.zxid)} has another digest than a txn says`;
  }
}

/** Reading a damaged log can give a wrong digest. The `repair` checker fails if the server then uses that data. */
function isAboutDamage({ server, message }: { server: number; message: string }, facts: Facts): boolean {
  return facts.durable(server).isDamaged === true || message.includes("damaged: txns seem to be missing");
}
