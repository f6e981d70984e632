import { Buffer } from "node:buffer";
import type { Rng, Timer } from "../base/ports.ts";
import type { DialTarget } from "../client/machine/server-list.ts";
import { ConnectionAdmission } from "../transport/admission/connection-admission.ts";
import { AddressOrder } from "../transport/dialling/address-order.ts";
import type { TlsConnectionOptions } from "../transport/dialling/dial-options.ts";
import type { dial } from "../transport/dialling/dialer.ts";
import type { LinkHandler, SocketLink } from "../transport/dialling/socket-link.ts";
import type { ServerHealth } from "./server-pool.ts";

/** How long a server may take to respond to a health check. */
const CHECK_MS = 2_000;
/** That time is waited in steps, so that a pause of this process uses up only one of them. */
const CHECK_STEPS = 20;
/** The reply to `srvr` has about 250 characters. */
const CHECK_CHARACTERS_MAX = 4096;

/** What a health check has found out. */
export interface CheckResult {
  readonly health: ServerHealth;
  readonly problem: string;
}

/** A connection to a server, with flow control. */
export type ServerLink = Pick<
  SocketLink,
  "write" | "close" | "outputBytes" | "whenDrained" | "isPaused" | "pause" | "resume"
> &
  Partial<Pick<SocketLink, "endpoints" | "receivedBytes" | "shutDown">>;

export interface DialerPorts {
  readonly timer: Timer;
  readonly rng: Rng;
  readonly dial: (...args: Parameters<typeof dial>) => ServerLink;
}

/** Opens the proxy's connections to the servers. */
export class ServerDialer {
  /** Applies to the connections that are opened from now on. */
  tls: TlsConnectionOptions | undefined;
  /** Shared with the client port, so that busy clients cannot delay the moves of a failed server's sessions. */
  readonly admission: ConnectionAdmission;
  readonly #order: AddressOrder;
  readonly #ports: DialerPorts;
  readonly #resolved: (host: string, addresses: number) => void;

  /** @param resolved is told how many servers a name stands for */
  constructor(ports: DialerPorts, resolved: (host: string, addresses: number) => void) {
    this.admission = new ConnectionAdmission(ports.timer);
    this.#order = new AddressOrder(ports.rng.uint32);
    this.#ports = ports;
    this.#resolved = resolved;
  }

  dial({ host, port, addressIndex = 0 }: DialTarget, handler: LinkHandler, isPaced = true): ServerLink {
    const lookup = this.#order.lookupFrom(addressIndex, (addresses) => this.#resolved(host, addresses));
    return this.#ports.dial(
      { host, port, tls: this.tls, lookup, admission: isPaced ? this.admission : undefined },
      handler,
    );
  }

  /** Sends `srvr`, which is the only four-letter word that servers allow by default. Never rejects. */
  check(server: DialTarget): Promise<CheckResult> {
    return new Promise((resolve) => {
      let reply = "";
      let cancel: () => void;
      const done = (result: CheckResult): void => {
        cancel();
        link.close();
        resolve(result);
      };
      const wait = (steps: number): void => {
        if (steps > 0) cancel = this.#ports.timer.after(CHECK_MS / CHECK_STEPS, () => wait(steps - 1));
        else done(reply === "" ? { health: "silent", problem: "does not answer" } : resultOf(reply));
      };
      wait(CHECK_STEPS);
      const handler: LinkHandler = {
        opened: () => link.write(Buffer.from("srvr")),
        received(bytes) {
          reply += Buffer.from(bytes).toString();
          if (reply.length > CHECK_CHARACTERS_MAX) done(resultOf(reply));
        },
        closed: ({ message }) => done(reply === "" ? { health: "down", problem: message } : resultOf(reply)),
      };
      // A check that waited behind thousands of moves would find a healthy server silent.
      const link = this.dial(server, handler, false);
    });
  }
}

function resultOf(reply: string): CheckResult {
  const mode = /^Mode: (\S+)/m.exec(reply)?.[1];
  if (mode === "proxy") return { health: "proxy", problem: "is a proxy, not a server" };
  if (mode === "read-only") return { health: "readOnly", problem: "is read-only" };
  // A server that rejects the word is at least running, and a handshake will show the rest.
  if (mode !== undefined || reply.includes("not in the whitelist")) return { health: "serving", problem: "" };
  return { health: "down", problem: "is not serving requests" };
}
