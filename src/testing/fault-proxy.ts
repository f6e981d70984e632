import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import {
  checkNoSurplus,
  type OptionsOf,
  oneOf,
  options,
  type Schema,
  typed,
} from "../base/arguments/index.ts";
import { removeMoveMarks } from "../protocol/move-wire.ts";
import { cannotListen } from "../transport/sockets/listen.ts";
import { port } from "./argument-schemas.ts";
import { type Duration, durationMs } from "./duration.ts";
import { breakOff, type Fault, faultless, Leg } from "./fault-leg.ts";
import { Lifetime } from "./lifetime.ts";

/** The direction of the traffic that a fault applies to. */
export type Direction = "toServer" | "toClient" | "both";

const direction: Schema<Direction> = oneOf("toServer", "toClient", "both");

const HOST = "127.0.0.1";
const ADDRESS = /^(\[[^\]]+\]|[^:,/[\]]+):(\d+)(?:[,/]|$)/;

const aTarget = typed<string>(
  'a text such as "127.0.0.1:2181"',
  (value) => typeof value === "string" && ADDRESS.test(value),
);

export const FAULT_PROXY = options({
  /** The `host:port` of the server to forward to. Given a connect string, the proxy uses its first server. */
  target: aTarget.required(),
  /** The port to listen on at 127.0.0.1. Default: the system chooses. */
  port,
});
/** Options for {@link startFaultProxy}. */
export interface FaultProxyOptions extends OptionsOf<typeof FAULT_PROXY> {}

class Pair {
  readonly client: Socket;
  readonly server: Socket;
  readonly toServer: Leg;
  readonly toClient: Leg;

  constructor(client: Socket, server: Socket, faults: { toServer: Fault; toClient: Fault }) {
    this.client = client;
    this.server = server;
    this.toServer = new Leg(server, faults.toServer);
    this.toClient = new Leg(client, faults.toClient);
    // Tests inject a fault to see how their program copes with it, so the session must not escape it by moving.
    client.once("data", removeMoveMarks);
    client.on("data", (bytes: Buffer) => this.toServer.take(bytes));
    server.on("data", (bytes: Buffer) => this.toClient.take(bytes));
  }

  end(): void {
    this.toServer.end();
    this.toClient.end();
    this.client.destroy();
    this.server.destroy();
  }
}

/**
 * A TCP proxy that injects network faults between clients and any server. Create one with {@link startFaultProxy}. A
 * fault applies to all current and future connections until {@link heal} is called. Sessions that connect through it
 * without TLS never move to another server unnoticed.
 */
export class FaultProxy implements AsyncDisposable {
  readonly #target: { readonly host: string; readonly port: number };
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();
  readonly #faults = { toServer: faultless(), toClient: faultless() };
  readonly #life = new Lifetime("fault proxy", "startFaultProxy");
  #port = 0;
  #isRefusing = false;
  #acceptedCount = 0;

  /** @internal */
  constructor(target: { readonly host: string; readonly port: number }) {
    this.#target = target;
    this.#server = createServer((client) => this.#accept(client));
  }

  /** @internal */
  async listen(port: number): Promise<void> {
    await this.#life.begin(async () => {
      this.#server.listen({ port, host: HOST, exclusive: true });
      await once(this.#server, "listening");
    });
    this.#port = (this.#server.address() as { port: number }).port;
  }

  /** The port that the proxy listens on at 127.0.0.1. */
  get port(): number {
    return this.#port;
  }

  /** The connect string that clients should use instead of the server's. */
  get connectString(): string {
    return `${HOST}:${this.port}`;
  }

  /** The number of open connections. */
  get connectionCount(): number {
    return this.#pairs.size;
  }

  /** The total number of connections accepted so far, excluding refused ones. */
  get acceptedCount(): number {
    return this.#acceptedCount;
  }

  /** Breaks all connections on both sides and discards data in transit. New connections are still accepted. */
  cut(): void {
    for (const pair of [...this.#pairs]) {
      if (!pair.client.destroyed) breakOff(pair.client);
      pair.end();
    }
  }

  /** Resets every new connection immediately, until {@link heal}. */
  refuse(): void {
    this.#isRefusing = true;
  }

  /** Discards all data in the given direction, to simulate lost requests or lost replies. */
  drop(way: Direction): void {
    this.#each("drop", way, (fault) => {
      fault.isDropping = true;
    });
  }

  /** Buffers all data in the given direction until {@link heal}. The data is lost if its connection closes first. */
  hold(way: Direction): void {
    this.#each("hold", way, (fault) => {
      fault.isHolding = true;
    });
  }

  /** Delays all data in the given direction by `duration`, preserving its order. */
  delay(duration: Duration, way: Direction = "both"): void {
    const delayMs = durationMs(duration, "delay");
    this.#each("delay", way, (fault) => {
      fault.delayMs = delayMs;
    });
  }

  /**
   * Removes all faults and delivers the held data. Dropped data leaves a hole in its stream, so also call {@link cut}
   * after {@link drop}.
   */
  heal(): void {
    this.#isRefusing = false;
    Object.assign(this.#faults.toServer, faultless());
    Object.assign(this.#faults.toClient, faultless());
    for (const { toServer, toClient } of this.#pairs) {
      toServer.flow();
      toClient.flow();
    }
  }

  /** Breaks all connections and stops listening. Faults that are set afterwards have nothing to act on. */
  close(): Promise<void> {
    return this.#life.end(async () => {
      this.cut();
      await new Promise((resolve) => this.#server.close(resolve));
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #each(call: string, way: Direction, change: (fault: Fault) => void): void {
    direction.check(way, call, "direction");
    if (way !== "toClient") change(this.#faults.toServer);
    if (way !== "toServer") change(this.#faults.toClient);
  }

  #accept(client: Socket): void {
    client.on("error", ignore);
    if (this.#isRefusing) {
      client.resetAndDestroy();
      return;
    }
    this.#acceptedCount++;
    const server = connect({ ...this.#target, noDelay: true });
    server.on("error", ignore);
    client.setNoDelay(true);
    const pair = new Pair(client, server, this.#faults);
    this.#pairs.add(pair);
    const end = (): void => {
      this.#pairs.delete(pair);
      pair.end();
    };
    client.on("close", end);
    server.on("close", end);
  }
}

/**
 * Starts a {@link FaultProxy} in front of a server and resolves once it is listening.
 *
 * ```ts
 * await using proxy = await startFaultProxy({ target: zk.connectString });
 * await using client = await connect(proxy.connectString);
 * proxy.drop("toClient");
 * ```
 *
 * @throws MisuseError if `target` is not `host:port`
 * @throws Error with the system's `code` (`EADDRINUSE`, …) if the proxy cannot listen on the port
 */
export async function startFaultProxy(options: FaultProxyOptions): Promise<FaultProxy> {
  checkNoSurplus("startFaultProxy", arguments, 1);
  const { target, port } = FAULT_PROXY.read(options, "startFaultProxy");
  const proxy = new FaultProxy(targetOf(target));
  try {
    await proxy.listen(port);
  } catch (error) {
    throw listenError(port, error as NodeJS.ErrnoException);
  }
  return proxy;
}

function listenError(port: number, error: NodeJS.ErrnoException): Error {
  const advice = "choose another port, or none: then the system finds a free one";
  const message = `startFaultProxy: ${cannotListen(HOST, port, error)}; ${advice}`;
  return Object.assign(new Error(message, { cause: error }), { code: error.code });
}

function targetOf(target: string): { readonly host: string; readonly port: number } {
  const [, host, port] = ADDRESS.exec(target)!;
  return { host: host!.replace(/^\[|\]$/g, ""), port: Number(port) };
}

function ignore(): void {}
