import { forEachIndex } from "../../test/support/for-each-index.ts";
import type { GrowHerdJob } from "./jobs.ts";
import { PING } from "./templates.ts";
import { type SessionKey, WireConnection } from "./wire-connection.ts";

/** Every 100 ms one hundredth of the sessions pings, so each does so every 10 s. */
const PING_TICK_MS = 100;
const PING_GROUPS = 100;
const HANDSHAKES_MAX = 500;

/** A client that has a session and only pings. */
class IdleClient {
  readonly #port: number;
  #connection: WireConnection | undefined;
  #key: SessionKey | undefined;
  #onPing: ((isAlive: boolean) => void) | undefined;

  constructor(port: number) {
    this.#port = port;
  }

  /** Opens a session, or resumes the one that it has. */
  connect(): Promise<void> {
    return new Promise((resolve, reject) => {
      const opened = (timeoutMs: number, key: SessionKey): void => {
        if (timeoutMs <= 0 || this.#key?.id.equals(key.id) === false)
          reject(new Error("an idle client lost its session"));
        this.#key = key;
        this.#connection = connection;
        resolve();
      };
      const closed = (error: Error | undefined): void => {
        if (this.#connection === connection) this.#connection = undefined;
        this.#onPing?.(false);
        reject(
          new Error(
            `an idle client got no session (${error?.message ?? "closed"}); is \`ulimit -n\` high enough?`,
          ),
        );
      };
      const sink = { opened, closed, frame: () => this.#onPing?.(true), turnEnd() {} };
      const connection = new WireConnection(this.#port, sink, this.#key && { key: this.#key, lastZxid: 0n });
    });
  }

  drop(): void {
    this.#connection?.reset();
    this.#connection = undefined;
  }

  ping(): void {
    this.#connection?.write(PING);
  }

  isAlive(): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.#connection === undefined) resolve(false);
      this.#onPing = resolve;
      this.ping();
    });
  }
}

/** Many idle clients. They stay connected between jobs, until the load process exits. */
export class Herd {
  readonly #clients: IdleClient[] = [];
  #pinger: NodeJS.Timeout | undefined;
  #ticks = 0;

  grow({ ports, sessions }: GrowHerdJob): Promise<void> {
    this.#pinger ??= setInterval(() => this.#pingSome(), PING_TICK_MS);
    return forEachIndex(sessions - this.#clients.length, HANDSHAKES_MAX, (i) => {
      const client = new IdleClient(ports[i % ports.length]!);
      this.#clients.push(client);
      return client.connect();
    });
  }

  /** Resets all connections at once, as a failing load balancer would, and resumes every session. */
  reconnect(): Promise<void> {
    for (const client of this.#clients) client.drop();
    return forEachIndex(this.#clients.length, HANDSHAKES_MAX, (i) => this.#clients[i]!.connect());
  }

  /** Throws unless every client gets a reply to a ping. */
  pingAll(): Promise<void> {
    return forEachIndex(this.#clients.length, PING_GROUPS, async (i) => {
      if (!(await this.#clients[i]!.isAlive()))
        throw new Error("the server closed an idle client's connection");
    });
  }

  #pingSome(): void {
    for (let i = this.#ticks++ % PING_GROUPS; i < this.#clients.length; i += PING_GROUPS)
      this.#clients[i]!.ping();
  }
}
