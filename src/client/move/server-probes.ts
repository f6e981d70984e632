import { Buffer } from "node:buffer";
import { encodeMoveProbe, journalStartOf, MOVE_NOTICE_BYTES } from "../../protocol/move-wire.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ClientLink, ClientPorts } from "../client-ports.ts";
import type { DialTarget } from "../machine/server-list.ts";
import { targetKeyOf } from "./move-attempts.ts";

/** The deadline of a probe. It is long, because a server that has just lost a peer may be very busy. */
const PROBE_MS = 6_000;
/** After this time per address without a reply, another probe is sent beside the pending ones. */
const REPEAT_MS = 700;
/** The pending probes, shared among the addresses. A load balancer may pass several in a row to a dead machine. */
const PENDING_MAX = 5;

/** Is told the lowest position from which a server takes sessions, and when the probe began. */
export type ProbeListener = (server: DialTarget, journalStart: Zxid, sentMs: number) => void;

/** Asks servers whether they would take a moving session. Unlike a handshake, a probe leaves the session where it is. */
export class ServerProbes {
  readonly #dial: ClientPorts["dial"];
  readonly #listener: ProbeListener;
  readonly #pending = new Map<ClientLink, { readonly key: string; readonly sentMs: number }>();

  constructor(dial: ClientPorts["dial"], listener: ProbeListener) {
    this.#dial = dial;
    this.#listener = listener;
  }

  /** Ends the overdue probes, and probes each server that does not have its share of pending ones. */
  send(servers: readonly DialTarget[], nowMs: number): void {
    for (const [link, { sentMs }] of this.#pending) if (nowMs - sentMs >= PROBE_MS) this.#end(link);
    for (const server of servers) {
      const pending = [...this.#pending.values()].filter(({ key }) => key === targetKeyOf(server));
      const isDue = pending.every(({ sentMs }) => nowMs - sentMs >= REPEAT_MS * servers.length);
      if (isDue || (pending.length + 1) * servers.length <= PENDING_MAX) this.#probe(server, nowMs);
    }
  }

  #probe(server: DialTarget, sentMs: number): void {
    let reply = Buffer.alloc(0);
    const link: ClientLink = this.#dial(server, {
      opened: () => link.write(encodeMoveProbe()),
      received: (bytes) => {
        reply = Buffer.concat([reply, bytes.subarray(0, MOVE_NOTICE_BYTES)]);
        if (reply.length < MOVE_NOTICE_BYTES) return;
        this.#end(link);
        const journalStart = journalStartOf(reply);
        if (journalStart !== undefined) this.#listener(server, journalStart, sentMs);
      },
      closed: () => this.#pending.delete(link),
    });
    this.#pending.set(link, { key: targetKeyOf(server), sentMs });
  }

  #end(link: ClientLink): void {
    link.close();
    this.#pending.delete(link);
  }

  close(): void {
    for (const link of this.#pending.keys()) this.#end(link);
  }
}
