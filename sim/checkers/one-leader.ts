import { PacketType } from "../../src/core/zab/packets.ts";
import { epochOf } from "../../src/protocol/zxid.ts";
import type { Checker, Observation } from "../observe/observation.ts";

/** S1: each epoch has only one leader, which cannot lead it again after a restart. */
export class OneLeader implements Checker {
  readonly name = "one-leader";
  readonly kinds = ["sent", "started"] as const;
  readonly #epochs = new Map<number, number>();
  readonly #startCount = new Map<number, number>();
  readonly #leaders = new Map<number, string>();

  see(seen: Observation): string | undefined {
    if (seen.kind === "started")
      this.#startCount.set(seen.server, (this.#startCount.get(seen.server) ?? 0) + 1);
    if (seen.kind !== "sent" || !seen.isFromLeader || seen.link.isRelayed) return undefined;
    const { link, packet } = seen;
    if (packet.type === PacketType.NEWLEADER) this.#epochs.set(link.id, epochOf(packet.zxid));
    if (packet.type !== PacketType.UPTODATE) return undefined;
    const epoch = this.#epochs.get(link.id)!;
    const leader = `server ${link.leader} (life ${this.#startCount.get(link.leader) ?? 0})`;
    const known = this.#leaders.get(epoch);
    if (known === undefined) this.#leaders.set(epoch, leader);
    if (known === undefined || known === leader) return undefined;
    return `epoch ${epoch} has two leaders: ${known} and ${leader}`;
  }
}
