import { hostAndPort } from "../../base/hosts.ts";
import type { ClientPortTls } from "../../transport/client-port/client-handshakes.ts";
import type { ClientListener } from "../../transport/client-port/client-listener.ts";
import type { LocalConnectionsOptions } from "../../transport/client-port/local-connections.ts";
import type { TlsAcceptor } from "../../transport/tls/tls-acceptor.ts";
import type { ClientAddress } from "../server-context.ts";
import { ExitCode } from "../startup/exit-code.ts";
import type { ClientServices } from "./client-services.ts";

type PortContext = Pick<
  ClientServices,
  "config" | "ports" | "metrics" | "failed" | "gateway" | "words" | "view" | "hold"
>;

/** The port that clients connect to. A reconfig may move it; connections stay where they are. */
export class ClientPort {
  readonly #context: PortContext;
  readonly #isUnified: boolean;
  #at: ClientAddress | undefined;
  #tls: TlsAcceptor | undefined;
  #listener: ClientListener | undefined;
  #isStopped = false;
  #moving: Promise<void> = Promise.resolve();

  /** @param isUnified whether the port takes plain connections even when it has TLS */
  constructor(context: PortContext, isUnified: boolean) {
    this.#context = context;
    this.#isUnified = isUnified;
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
    this.#context.ports.log.info({}, `binding to port ${name}/${hostAndPort(address, this.#listener.port)}`);
    if (this.#context.config.clients.reloadsCertificates) tls?.watchFiles();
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
    const { log } = this.#context.ports;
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
      if (before !== undefined) await this.open(before).catch(this.#failed);
    }
  }

  #tlsOptions(acceptor: TlsAcceptor): ClientPortTls {
    const { config, metrics, view, hold } = this.#context;
    const { outstandingHandshakesMax, dropsHandshakesWhileNotServing } = config.clients;
    return {
      acceptor,
      isUnified: this.#isUnified,
      counts: metrics.handshakes,
      outstandingMax: outstandingHandshakesMax,
      dropsEarly: () => dropsHandshakesWhileNotServing && !view.isServing() && !hold?.isHolding,
    };
  }

  #listen({ host, port }: ClientAddress): Promise<ClientListener> {
    const { config, ports, metrics } = this.#context;
    return ports.listen({
      ...gatewayOptionsOf(this.#context),
      host,
      port,
      backlog: config.clients.listenBacklog,
      hasTcpKeepAlive: config.clients.hasTcpKeepAlive,
      tls: this.#tls && this.#tlsOptions(this.#tls),
      rejected: () => void metrics.rejectedAtAccept++,
      failed: this.#failed,
    });
  }

  readonly #failed = (error: unknown): void =>
    this.#context.failed(ExitCode.unexpected, "the client port cannot be served", error);
}

/** The limits and the handler of client connections, whether they come from a port or from inside the process. */
export function gatewayOptionsOf({ config, ports, gateway, words }: PortContext): LocalConnectionsOptions {
  return {
    perAddressMax: config.clients.cnxnsPerAddressMax,
    totalMax: config.clients.cnxnsMax,
    frameBytesMax: config.requests.juteMaxBufferBytes,
    nextConnectionId: () => gateway.nextConnectionId(),
    handler: gateway,
    words,
    timer: ports.timer,
    log: ports.log,
  };
}
