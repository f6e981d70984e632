import type { Client, connect } from "../../../../src/client/index.ts";
import type { FaultProxy } from "../../../../src/testing/index.ts";
import { ChangeNotifier } from "../../../support/data/changes.ts";

/** A server that the suite runs against. */
export interface SuiteServer {
  readonly port: number;
  stop(): Promise<void>;
  start(): Promise<unknown>;
}

export interface SuiteOptions {
  readonly start: () => Promise<SuiteServer>;
  readonly dispose: (server: SuiteServer) => Promise<void>;
  /** 3.9 and later: events carry their zxid, and each type of persistent watch can be removed separately. */
  readonly isSince39: boolean;
  /** Apache may accept a connection while it starts, and never answer it. */
  readonly forgetsEarlyConnections?: boolean;
}

/** The context shared by the parts of the suite. The server and the proxy exist only while a test runs. */
export interface SuiteWorld {
  readonly isSince39: boolean;
  readonly forgetsEarlyConnections: boolean;
  readonly server: SuiteServer;
  /** In front of the server. */
  readonly proxy: FaultProxy;
  /** A client that connects through the proxy, and is closed after the test. */
  client(options?: Parameters<typeof connect>[1], chroot?: string): Promise<Client>;
  /** Closes this client after the test too. */
  adopt(client: Client): void;
  /** An unused path. */
  fresh(): string;
  /** Breaks the connection, and waits until the client has a new one. */
  lose(client: Client): Promise<void>;
}

export const textOf = (data: Uint8Array | null): string | null =>
  data === null ? null : new TextDecoder().decode(data);

/** Collects events and lets a test wait for the n-th. */
export class Events<E> {
  readonly all: E[] = [];
  readonly #changes = new ChangeNotifier();
  readonly take = (event: E): void => {
    this.all.push(event);
    this.#changes.note();
  };

  async count(wanted: number): Promise<E[]> {
    await this.#changes.until(() => this.all.length >= wanted);
    return this.all;
  }
}
