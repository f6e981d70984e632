import { Buffer } from "node:buffer";
import { encodeMoveProbe, MOVE_NOTICE_BYTES, probeReplyOf } from "../../protocol/move-wire.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ClientLink, ClientLinkHandler } from "../client-ports.ts";
import { type DialTarget, targetKeyOf } from "../machine/server-list.ts";
import type { MoverReady } from "./mover-io.ts";

/**
 * How many probes may be pending for each address, if the client has one address or two. So few addresses may belong to
 * a load balancer, which can pass several probes to a dead machine. With more addresses, the limit is one.
 */
const BALANCED_PROBES = [8, 3];

export interface ProbeListener {
  /** Returns whether the session may move to a server that has accepted a probe, and can replay from `journalStart`. */
  isUseful(server: DialTarget, journalStart: Zxid): boolean;
  /** Called after each reply to a probe, once {@link ServerProbes.take} can hand over its connection. */
  settled(): void;
}

interface Probe {
  readonly key: string;
  readonly endsMs: number;
  isOpen: boolean;
  isAccepted: boolean;
  /** Gets the connection's events once it has been taken. */
  handler?: ClientLinkHandler;
}

/**
 * Asks servers whether they would take a moving session, on behalf of `MovingLink`. Unlike a handshake, such a *probe*
 * leaves the session where it is. The handshake of the move then uses the probe's connection, because a load balancer
 * could pass a new connection to the very server that the session is leaving.
 */
export class ServerProbes<Link extends ClientLink> {
  readonly #dial: (server: DialTarget, handler: ClientLinkHandler) => Link;
  readonly #listener: ProbeListener;
  readonly #probes = new Map<Link, Probe>();

  constructor(dial: (server: DialTarget, handler: ClientLinkHandler) => Link, listener: ProbeListener) {
    this.#dial = dial;
    this.#listener = listener;
  }

  /**
   * Ends the outdated probes, and sends new ones. An address with n pending probes gets n + 1 more, up to its limit.
   */
  send({ servers, only, endsMs }: NonNullable<MoverReady["probes"]>, nowMs: number): void {
    for (const [link, probe] of this.#probes) if (probe.isAccepted || nowMs >= probe.endsMs) this.#end(link);
    const limit = BALANCED_PROBES[servers.length - 1] ?? 1;
    for (const server of only === undefined ? servers : [only]) {
      const pending = [...this.#probes.values()].filter(({ key }) => key === targetKeyOf(server)).length;
      for (let left = Math.min(pending + 1, limit - pending); left > 0; left--) this.#probe(server, endsMs);
    }
  }

  /** Hands over an open connection on which this server has accepted a probe, if there is one. */
  take(server: DialTarget, handler: ClientLinkHandler): Link | undefined {
    for (const [link, probe] of this.#probes) {
      if (!probe.isAccepted || probe.key !== targetKeyOf(server)) continue;
      this.#probes.delete(link);
      probe.handler = handler;
      return link;
    }
    return undefined;
  }

  #probe(server: DialTarget, endsMs: number): void {
    const probe: Probe = { key: targetKeyOf(server), endsMs, isOpen: false, isAccepted: false };
    let frame = Buffer.alloc(0);
    const link: Link = this.#dial(server, {
      opened() {
        probe.isOpen = true;
        link.write(encodeMoveProbe());
      },
      received: (bytes) => {
        if (probe.isAccepted) return probe.handler?.received(bytes);
        frame = Buffer.concat([frame, bytes.subarray(0, MOVE_NOTICE_BYTES)]);
        if (frame.length < MOVE_NOTICE_BYTES) return;
        const reply = probeReplyOf(frame);
        probe.isAccepted = reply !== undefined && this.#listener.isUseful(server, reply.journalStart);
        if (!probe.isAccepted) this.#end(link);
        // One server is ready, so the probes that are still connecting are no longer needed.
        else for (const [other, { isOpen }] of this.#probes) if (!isOpen) this.#end(other);
        this.#listener.settled();
      },
      closed: (failure) => {
        this.#probes.delete(link);
        probe.handler?.closed(failure);
      },
    });
    this.#probes.set(link, probe);
  }

  #end(link: Link): void {
    link.close();
    this.#probes.delete(link);
  }

  close(): void {
    for (const link of this.#probes.keys()) this.#end(link);
  }
}
