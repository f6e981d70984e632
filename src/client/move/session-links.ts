import type { ClientLink, ClientPorts } from "../client-ports.ts";
import { matcherOf } from "../connect-string.ts";
import type { ClientMachine } from "../machine/client-machine.ts";
import { digestLogin } from "../machine/digest-login.ts";
import type { DialTarget } from "../machine/server-list.ts";
import { MovingLink, type MovingLinkHandler, type MovingLinkOptions } from "./moving-link.ts";

/**
 * A session with more watches than this does not move. A server accepts at most twice as much from all arriving
 * sessions together, and less if it has little memory.
 */
const WATCH_BYTES_MAX = 32 * 1024 * 1024;

/**
 * Opens the connections of our own client. With the option `movesSession`, each is a {@link MovingLink}, which
 * continues the session on another server when its own fails.
 */
export class SessionLinks {
  readonly #machine: ClientMachine;
  readonly #ports: ClientPorts;

  constructor(machine: ClientMachine, ports: ClientPorts) {
    this.#machine = machine;
    this.#ports = ports;
  }

  dial(server: DialTarget, handler: MovingLinkHandler): ClientLink {
    const machine = this.#machine;
    const { movesSession, preferredServers = [], replyBytesMax } = machine.options;
    if (movesSession !== true) return this.#ports.dial(server, handler);
    const includes = matcherOf(preferredServers);
    const options: MovingLinkOptions = {
      server,
      servers: () => machine.targets,
      isNewSession: machine.session === undefined,
      // The client's state machine limits the size of requests itself.
      requestBytesMax: 0x7fff_ffff,
      replyBytesMax,
      watchBytesMax: WATCH_BYTES_MAX,
      login: this.#login(),
      preference: includes && { includes, rng: this.#ports.rng },
      mayMove: () => machine.server !== undefined,
    };
    const using = (other: DialTarget): void => {
      // A new session may be requested from several servers at once (`HedgedLink`). The client is told which one has
      // replied, because a Kerberos login needs that server's name.
      if (other !== server && machine.session === undefined) handler.moved?.(other, 0);
    };
    return new MovingLink(options, this.#ports, { ...handler, using });
  }

  #login(): MovingLinkOptions["login"] {
    const { startSasl } = this.#machine.options;
    if (startSasl === undefined) return undefined;
    return {
      kind: "repeated",
      start: () => (startSasl === "external" ? this.#ports.login! : digestLogin(startSasl)),
    };
  }
}
