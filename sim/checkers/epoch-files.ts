import { epochOf } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/** S10, S11: stored epochs never decrease, and neither currentEpoch nor any record's epoch exceeds acceptedEpoch. */
export class EpochFilesChecker implements Checker {
  readonly name = "epoch-files";
  readonly kinds = ["durable", "started", "emptied"] as const;
  readonly #accepted = new Map<number, number>();
  readonly #current = new Map<number, number>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "emptied")
      for (const epochs of [this.#accepted, this.#current]) epochs.delete(seen.server);
    if (seen.kind !== "durable" && seen.kind !== "started") return undefined;
    const { server } = seen;
    const { accepted = 0, current = 0, lastZxid } = facts.durable(server);
    const who = `server ${server}`;
    const oldAccepted = this.#accepted.get(server) ?? 0;
    const oldCurrent = this.#current.get(server) ?? 0;
    this.#accepted.set(server, accepted);
    this.#current.set(server, current);
    if (accepted < oldAccepted) return `${who}: acceptedEpoch goes back from ${oldAccepted} to ${accepted}`;
    if (current < oldCurrent) return `${who}: currentEpoch goes back from ${oldCurrent} to ${current}`;
    if (current > accepted) return `${who}: currentEpoch ${current} is above acceptedEpoch ${accepted}`;
    if (epochOf(lastZxid) > accepted)
      return `${who} has ${show(lastZxid)} and has accepted epoch ${accepted} only`;
    return undefined;
  }
}
