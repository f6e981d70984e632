import { PacketType } from "../../src/core/zab/packets.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import type { QuorumRule } from "../observe/quorum-rule.ts";

/**
 * quorum-protocol 2.8: a server with weight 0 is never elected. A leader keeps leading if a reconfig removes its
 * weight, so this is checked only under the initial configuration.
 */
export class Electable implements Checker {
  readonly name = "electable";
  readonly kinds = ["sent"] as const;
  #rule: QuorumRule | undefined;

  see(seen: Observation, { rule }: Facts): string | undefined {
    this.#rule ??= rule;
    if (seen.kind !== "sent" || !seen.isFromLeader || seen.link.isRelayed) return undefined;
    const { leader } = seen.link;
    if (seen.packet.type !== PacketType.UPTODATE || rule !== this.#rule) return undefined;
    if (rule.voters.includes(leader) && rule.weightOf(leader) > 0) return undefined;
    return `server ${leader} leads, and must not be elected`;
  }
}
