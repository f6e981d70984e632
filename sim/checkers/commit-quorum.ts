import { epochOf, type Zxid } from "../../src/protocol/zxid.ts";
import { quorumRuleIn } from "../observe/membership-txn.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/**
 * S9, S15, S23: when a txn is committed, a quorum has it on disk. A reconfig needs quorums of both the old and the new
 * configuration. A server counts only if it has also stored the txn's epoch as its current epoch. Otherwise it could
 * lose an election to a server that has the epoch but not the txn (F20).
 */
export class CommitQuorum implements Checker {
  readonly name = "commit-quorum";
  readonly kinds = ["committed", "emptied"] as const;
  /** The last txn of each disk that was lost. Its ACKs may still have been on their way. */
  readonly #lost = new Map<number, Zxid>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "emptied") this.#lost.set(seen.server, facts.durable(seen.server).lastZxid);
    if (seen.kind !== "committed") return undefined;
    let { rule } = facts;
    for (const { zxid, bytes } of seen.txns) {
      const next = quorumRuleIn(bytes) ?? rule;
      for (const needed of next === rule ? [rule] : [rule, next]) {
        const holders = needed.voters.filter((server) => {
          const disk = facts.durable(server);
          const lost = this.#lost.get(server);
          if (lost !== undefined && epochOf(lost) === epochOf(zxid) && lost >= zxid) return true;
          return disk.has(zxid) && (disk.current ?? 0) >= epochOf(zxid);
        });
        if (needed.isQuorum(holders)) continue;
        const where = holders.length === 0 ? "no server" : `[${holders}] only`;
        return `${show(zxid)} is committed and durable on ${where}, of [${needed.voters}]`;
      }
      rule = next;
    }
    return undefined;
  }
}
