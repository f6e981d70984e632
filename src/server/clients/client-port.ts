import { hostAndPort } from "../../base/hosts.ts";
import type { Log, Timer } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import type { FourLetterWordParser } from "../../transport/client-connection.ts";
import type { ClientPortTls, HandshakeCounts } from "../../transport/client-handshakes.ts";
import type { ClientListener, ClientListenerOptions } from "../../transport/client-listener.ts";
import type { TlsAcceptor } from "../../transport/tls/tls-acceptor.ts";
import type { Gateway } from "./gateway.ts";

/** Where clients connect. */
export interface ClientAddress {
  /** null: every address of this machine. */
  readonly host: string | null;
  readonly port: number;
}

export interface ClientPortOptions {
  readonly config: Config;
  /** The parts of the server that handle connections and four-letter words. */
  readonly clients: {
    readonly gateway: Gateway;
    readonly words: FourLetterWordParser;
    readonly view: { isServing(): boolean };
    readonly hold?: { readonly isHolding: boolean } | undefined;
  };
  /** Shared by the two client ports. */
  readonly handshakes: HandshakeCounts;
  /** Whether the port takes plain connections even when it has TLS. */
  readonly isUnified: boolean;
  readonly timer: Timer;
  readonly log: Log;
  readonly listen: (options: ClientListenerOptions) => Promise<ClientListener>;
  /** A connection was rejected by a limit. */
  readonly rejected: () => void;
  /** The listening socket broke. */
  readonly failed: (error: Error) => void;
}

/** The port that clients connect to. A reconfig may move it; connections stay where they are. */
export class ClientPort {
  readonly #options: ClientPortOptions;
  #at: ClientAddress | undefined;
  #tls: TlsAcceptor | undefined;
  #listener: ClientListener | undefined;
  #isStopped = false;
  #moving: Promise<void> = Promise.resolve();

  constructor(options: ClientPortOptions) {
    this.#options = options;
  }

  /** The bound port, and on which address; null while it is not open. */
  get bound(): { readonly host: string; readonly port: number } | null {
    return this.#listener ?? null;
  }

  /**
   * Rejects with the system's error when the port cannot be bound.
   * @param tls encrypts its connections; without it they are plain
   */
  async open(at: ClientAddress, tls: TlsAcceptor | undefined = this.#tls): Promise<void> {
    this.#at = at;
    this.#tls = tls;
    this.#listener = await this.#listen(at);
    // Test harnesses wait for this line of Apache's, in Java's form of name/address:port, and then connect.
    const address = at.host === null ? "0.0.0.0" : this.#listener.host.split(",")[0]!;
    const name = at.host === address && address !== "0.0.0.0" ? "" : (at.host ?? address);
    this.#options.log.info({}, `binding to port ${name}/${hostAndPort(address, this.#listener.port)}`);
    if (this.#options.config.clients.reloadsCertificates) tls?.watchFiles();
  }

  /** Moves the port after a reconfig. If the new port cannot be bound, this logs an error and keeps the old one. */
  move(to: ClientAddress): void {
    this.#moving = this.#moving.then(() => this.#move(to));
  }

  /** Stops accepting connections and ends unfinished handshakes. Established connections stay open. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#moving;
    await this.#listener?.stop();
    this.#tls?.close();
  }

  async #move(to: ClientAddress): Promise<void> {
    const before = this.#at;
    if (this.#isStopped || (before?.host === to.host && before.port === to.port)) return;
    const { log } = this.#options;
    // Close the old listener first, because the new address may use the same port.
    await this.#listener?.stop();
    this.#listener = undefined;
    try {
      await this.open(to);
      log.info({ address: to.host, port: to.port }, "the client port has moved to the configured address");
    } catch (error) {
      const where = `${to.host ?? "*"}:${to.port}`;
      log.error(
        {},
        `clients cannot be served at ${where}, where the configuration has them: ${(error as Error).message}`,
      );
      if (before !== undefined)
        await this.open(before).catch((cause) => this.#options.failed(cause as Error));
    }
  }

  #tlsOptions(acceptor: TlsAcceptor): ClientPortTls {
    const { config, clients, handshakes, isUnified } = this.#options;
    const { outstandingHandshakesMax, dropsHandshakesWhileNotServing } = config.clients;
    return {
      acceptor,
      isUnified,
      counts: handshakes,
      outstandingMax: outstandingHandshakesMax,
      dropsEarly: () =>
        dropsHandshakesWhileNotServing && !clients.view.isServing() && !clients.hold?.isHolding,
    };
  }

  #listen({ host, port }: ClientAddress): Promise<ClientListener> {
    const { config, clients, timer, log, listen, rejected, failed } = this.#options;
    const { listenBacklog, hasTcpKeepAlive, cnxnsPerAddressMax, cnxnsMax } = config.clients;
    const { gateway, words } = clients;
    return listen({
      host,
      port,
      backlog: listenBacklog,
      hasTcpKeepAlive,
      tls: this.#tls && this.#tlsOptions(this.#tls),
      perAddressMax: cnxnsPerAddressMax,
      totalMax: cnxnsMax,
      frameBytesMax: config.requests.juteMaxBufferBytes,
      nextConnectionId: () => gateway.nextConnectionId(),
      handler: gateway,
      words,
      timer,
      log,
      rejected,
      failed,
    });
  }
}
