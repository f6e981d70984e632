import { PacketType } from "../../src/core/zab/packets.ts";
import { epochOf } from "../../src/protocol/zxid.ts";
import type { ConnectExchange } from "../observe/client-exchange.ts";
import type { Checker, Observation } from "../observe/observation.ts";

const LOOKING = 0;

/** Counts the events that are specific to a mode. It never reports a violation. */
export class ModeCounts implements Checker {
  readonly name = "mode-counts";
  readonly kinds = ["sent", "voted", "ended", "connectReplied", "state", "logLine", "clientLogLine"] as const;
  readonly counts = new Map<string, number>();
  /** The latest epoch of each current leader. An entry is removed when the server starts an election. */
  readonly #led = new Map<number, number>();
  readonly #epochs = new Set<number>();
  readonly #changed = new Set<number>();

  /** The number of announced epochs that began with an election. */
  get leaderships(): number {
    return this.#epochs.size - this.#changed.size;
  }

  see(seen: Observation): undefined {
    if (seen.kind === "ended") this.#led.delete(seen.server);
    else if (seen.kind === "voted" && seen.notification.state === LOOKING) this.#led.delete(seen.from);
    else if (seen.kind === "logLine") this.#logLine(seen.message);
    else if (seen.kind === "clientLogLine") this.#clientLogLine(seen.message);
    else if (seen.kind === "connectReplied") this.#connectReplied(seen.exchange);
    else if (seen.kind === "state" && seen.state === "connectedReadOnly")
      this.count("clients gone read-only");
    else if (seen.kind === "sent" && seen.isFromLeader && !seen.link.isRelayed) {
      if (seen.packet.type === PacketType.NEWLEADER)
        this.#newLeader(seen.link.leader, epochOf(seen.packet.zxid));
    }
  }

  #logLine(message: string): void {
    if (message.startsWith("repaired the log")) this.count("holes repaired");
    else if (message.includes("has taken the leader's data")) this.count("repairs by a leader's snapshot");
    else if (message.startsWith("leading without server")) this.count("leaders without their partner");
    else if (message.startsWith("kept "))
      this.count(message.endsWith(" 0 writes") ? "holds resumed" : "holds resumed with writes");
  }

  #clientLogLine(message: string): void {
    if (message.startsWith("the session has moved")) this.count("sessions moved");
    else if (message.includes("could not move")) this.count("moves given up");
  }

  #connectReplied({ session, isReadOnly, requested }: ConnectExchange): void {
    if (session === undefined) this.count("sessions refused");
    else if (isReadOnly) this.count("connections read-only");
    else if (requested.session !== undefined) this.count("sessions continued");
  }

  #newLeader(leader: number, epoch: number): void {
    const before = this.#led.get(leader);
    this.#led.set(leader, epoch);
    if (this.#epochs.has(epoch)) return;
    this.#epochs.add(epoch);
    if (before === undefined) return;
    this.#changed.add(epoch);
    this.count("epochs changed without an election");
  }

  /** Counts one event. */
  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}
