import { Buffer } from "node:buffer";
import { rejectionOf, whitelistOf } from "../../admin/four-letter-words/whitelist.ts";
import { fourLetterWordOf } from "../../admin/four-letter-words/word-table.ts";
import { NOT_SERVING } from "../../admin/not-serving.ts";
import { safetyLines, safetyMetrics } from "../../admin/safety-report.ts";
import type { Config } from "../../config/config.ts";
import { joiningLine } from "../../core/members/member-status.ts";
import type { SafetyStatus } from "../../core/zab/lineage/safety-status.ts";
import type { ClientConnection, ClientHandler } from "../../transport/client-port/client-connection.ts";
import { HandshakeCounts } from "../../transport/client-port/client-handshakes.ts";
import type { ClientListener } from "../../transport/client-port/client-listener.ts";
import type { TlsAcceptor } from "../../transport/tls/tls-acceptor.ts";
import type { SystemPorts } from "../server-context.ts";

/** What the client ports of a waiting server need. */
export interface WaitingPortsOptions extends Pick<SystemPorts, "timer" | "log" | "listen"> {
  readonly clientTls?: TlsAcceptor | undefined;
}

/** How long a connection may stay silent. */
const SILENCE_MS = 10_000;

/** The client ports of a server that waits to join. They respond to probes and other servers, and accept no session. */
export class WaitingPorts implements ClientHandler {
  readonly #config: Config;
  readonly #options: WaitingPortsOptions;
  readonly #isNew: () => boolean;
  readonly #safety: SafetyStatus | undefined;
  readonly #listeners: ClientListener[] = [];
  /** Each with the function that cancels its time limit. */
  readonly #connections = new Map<ClientConnection, () => void>();
  #lastId = 0;

  constructor(config: Config, options: WaitingPortsOptions, isNew: () => boolean, safety?: SafetyStatus) {
    this.#safety = safety;
    this.#config = config;
    this.#options = options;
    this.#isNew = isNew;
  }

  /** Rejects with the system's error if a port cannot be bound. */
  async open(): Promise<void> {
    const { address, port, secureAddress, securePort, isPortUnified } = this.#config.clients;
    const { clientTls } = this.#options;
    if (port !== null) await this.#listen(address, port, isPortUnified ? clientTls : undefined, true);
    if (securePort !== null) await this.#listen(secureAddress, securePort, clientTls, false);
  }

  /** Resolves when the ports are free. */
  async close(): Promise<void> {
    await Promise.all(this.#listeners.splice(0).map((listener) => listener.stop()));
    for (const connection of [...this.#connections.keys()]) connection.destroy();
  }

  opened(connection: ClientConnection): void {
    this.#connections.set(
      connection,
      this.#options.timer.after(SILENCE_MS, () => connection.destroy()),
    );
  }

  frame(connection: ClientConnection): void {
    connection.close();
  }

  command(connection: ClientConnection, word: string): void {
    connection.send(Buffer.from(this.#responseTo(word)));
    connection.close();
  }

  closed(connection: ClientConnection): void {
    this.#connections.get(connection)?.();
    this.#connections.delete(connection);
  }

  #responseTo(word: string): string {
    if (!whitelistOf(this.#config.admin.fourLetterWords, false).has(word)) return rejectionOf(word);
    if (word === "ruok") return "imok";
    if (word === "mntr") return `${NOT_SERVING}\n${safetyMetrics(this.#safety).join("")}`;
    return `${NOT_SERVING}\n${word === "srvr" ? joiningLine(this.#isNew()) + safetyLines(this.#safety).join("") : ""}`;
  }

  async #listen(
    host: string | null,
    port: number,
    acceptor: TlsAcceptor | undefined,
    isUnified: boolean,
  ): Promise<void> {
    const { clients, requests } = this.#config;
    const { timer, log, listen } = this.#options;
    const outstandingMax = clients.outstandingHandshakesMax;
    const listener = await listen({
      host,
      port,
      backlog: clients.listenBacklog,
      hasTcpKeepAlive: false,
      tls: acceptor && {
        acceptor,
        isUnified,
        counts: new HandshakeCounts(),
        outstandingMax,
        dropsEarly: () => false,
      },
      perAddressMax: clients.cnxnsPerAddressMax,
      totalMax: clients.cnxnsMax,
      frameBytesMax: requests.juteMaxBufferBytes,
      nextConnectionId: () => ++this.#lastId,
      handler: this,
      words: { wordOf: fourLetterWordOf, argumentBytesOf: () => 0 },
      timer,
      log,
      rejected() {},
      failed: (error) => log.error({}, `the client port cannot be served: ${error.message}`),
    });
    this.#listeners.push(listener);
  }
}
