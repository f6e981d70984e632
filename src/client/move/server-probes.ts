import { Buffer } from "node:buffer";
import { encodeMoveProbe, journalStartOf, MOVE_NOTICE_BYTES } from "../../protocol/move-wire.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ClientLink, ClientPorts } from "../client-ports.ts";
import type { DialTarget } from "../machine/server-list.ts";
import { targetKeyOf } from "./move-attempts.ts";

/** Is told the lowest position from which the server takes sessions, or undefined if it takes none. */
export type ProbeListener = (server: DialTarget, journalStart: Zxid | undefined) => void;

/** Asks servers whether they would take a moving session. Unlike a handshake, a probe leaves the session where it is. */
export class ServerProbes {
  readonly #dial: ClientPorts["dial"];
  readonly #listener: ProbeListener;
  readonly #open = new Map<string, ClientLink>();

  constructor(dial: ClientPorts["dial"], listener: ProbeListener) {
    this.#dial = dial;
    this.#listener = listener;
  }

  /** Does nothing while the previous probe of this server is pending. */
  send(server: DialTarget): void {
    const key = targetKeyOf(server);
    if (this.#open.has(key)) return;
    let reply = Buffer.alloc(0);
    const end = (): void => {
      this.#open.delete(key);
      this.#listener(server, reply.length < MOVE_NOTICE_BYTES ? undefined : journalStartOf(reply));
    };
    const link = this.#dial(server, {
      opened: () => link.write(encodeMoveProbe()),
      received: (bytes) => {
        reply = Buffer.concat([reply, bytes.subarray(0, MOVE_NOTICE_BYTES)]);
        if (reply.length < MOVE_NOTICE_BYTES) return;
        link.close();
        end();
      },
      closed: end,
    });
    this.#open.set(key, link);
  }

  close(): void {
    for (const link of this.#open.values()) link.close();
    this.#open.clear();
  }
}
