import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import type { ClientLink, ClientLinkHandler } from "../../../../src/client/client-ports.ts";
import type { ConnectOptions } from "../../../../src/client/index.ts";
import { ServerMachine } from "../../../../src/core/pipeline/server-machine.ts";
import type { ServerOptions } from "../../../../src/core/pipeline/server-options.ts";
import type { Input } from "../../../../src/core/ready.ts";
import { Database } from "../../../../src/core/tree/database.ts";
import { FrameReader } from "../../../../src/protocol/frame.ts";
import { decodeTxn, type LoggedTxn } from "../../../../src/protocol/txn.ts";
import { changed, type DeepPartial, serverOptions } from "../../core/server-options.ts";
import { Actor } from "../actor.ts";

export const SESSION_TIMEOUT_MS = 30_000;
const OPTIONS = serverOptions({ tickTimeMs: 2000, hasExtendedTypes: true });

/** The network between one actor and the server. */
export interface Route {
  requests: number;
  /** The bytes that the server has sent. */
  replyBytes: number;
  connection: number;
  offlineUntilMs: number;
  /** Nothing passes until then, and the connection stays open. */
  stalledUntilMs: number;
  /** Called when the client sends a request. It may break the connection before or after the server gets the request. */
  onRequest?: ((frame: Buffer) => "loseRequest" | "loseReply" | undefined) | undefined;
  cut(): void;
}

/** The server's state machine on virtual time, without a disk. It is cheap enough to start once for each fault. */
export class TappedServer {
  readonly clock = new VirtualClock();
  readonly machine: ServerMachine;
  onTxn: ((txn: LoggedTxn) => void) | undefined;
  readonly #receivers = new Map<number, (bytes: Uint8Array, isClosing: boolean) => void>();
  readonly #latencyMs: number;
  #connections = 0;
  #actors = 0;
  #cancelTick = (): void => {};

  /** @param latencyMs the delay in each direction */
  constructor(latencyMs = 1, changes: DeepPartial<ServerOptions> = {}) {
    this.#latencyMs = latencyMs;
    const settings = { hasDigest: OPTIONS.hasDigest, hasExtendedTypes: true, emulate353TTLNodes: false };
    const database = new Database({ ...settings, onDigestMismatch() {} });
    this.machine = new ServerMachine({
      server: changed(OPTIONS, changes),
      database,
      rng: createPrng(1),
      startedAt: this.clock.now(),
    });
  }

  connect(id: string, options?: ConnectOptions): Actor & { readonly route: Route } {
    const route: Route = {
      requests: 0,
      replyBytes: 0,
      connection: 0,
      offlineUntilMs: 0,
      stalledUntilMs: 0,
      cut() {},
    };
    const actor = new Actor({
      id,
      seed: ++this.#actors,
      time: this.clock,
      dial: (_, handler) => this.#dial(route, handler),
      servers: [{ host: "virtual", port: 1 }],
      connect: { sessionTimeoutMs: SESSION_TIMEOUT_MS, failover: "reconnect", ...options },
    });
    return Object.assign(actor, { route });
  }

  step(input: Input): void {
    const { clock, machine } = this;
    machine.step(input, clock.now());
    const { append, output, reportTaken, wantsTurn } = machine.takeReady();
    const next: Input[] = reportTaken.map((connection) => ({ kind: "outputTaken", connection }));
    if (append.length > 0) next.push({ kind: "persisted", zxid: append.at(-1)!.zxid });
    if (wantsTurn) next.push({ kind: "nextTurn" });
    for (const { bytes } of append) this.onTxn?.(decodeTxn(bytes));
    for (const each of output) {
      this.#receivers.get(each.connection)?.(Buffer.from(each.bytes), each.isClosing);
      machine.reuse(each);
    }
    for (const each of next) clock.soon(() => this.step(each));
    this.#cancelTick();
    this.#cancelTick = clock.after(machine.nextDeadline - clock.now().elapsedMs, () =>
      this.step({ kind: "tick" }),
    );
  }

  #dial(route: Route, handler: ClientLinkHandler): ClientLink {
    const connection = ++this.#connections;
    const frames = new FrameReader();
    const nowMs = (): number => this.clock.now().elapsedMs;
    let state: "open" | "breaking" | "closed" = "open";
    let isHandshake = true;
    const later = (action: () => void) =>
      this.clock.after(
        Math.max(0, route.stalledUntilMs - nowMs()) + this.#latencyMs,
        () => state !== "closed" && action(),
      );
    const close = (): void => {
      state = "closed";
      if (this.#receivers.delete(connection)) this.step({ kind: "connectionClosed", connection });
    };
    const fail = (kind: "lost" | "refused"): void => {
      close();
      handler.closed({ kind, message: kind });
    };
    later(() => {
      if (nowMs() < route.offlineUntilMs) return fail("refused");
      route.connection = connection;
      route.cut = () => void later(() => fail("lost"));
      this.#receivers.set(connection, (bytes, isClosing) => {
        route.replyBytes += bytes.length;
        later(() => state === "open" && handler.received(bytes));
        if (isClosing) later(() => fail("lost"));
      });
      const peerAddress = `127.0.${connection >> 8}.${connection & 255}`;
      this.step({ kind: "connectionOpened", connection, peerAddress, peerPort: 1, isSecure: false });
      handler.opened();
    });
    const send = (bytes: Buffer): void => {
      const isRequest = !isHandshake && bytes.readInt32BE(0) > 0;
      isHandshake = false;
      if (isRequest) route.requests++;
      const loss = isRequest ? route.onRequest?.(bytes) : undefined;
      if (loss !== "loseRequest") later(() => this.step({ kind: "frame", connection, bytes }));
      if (loss === undefined) return;
      state = "breaking";
      later(route.cut);
    };
    return {
      close,
      write(bytes) {
        frames.push(bytes);
        for (let frame = frames.next(); frame !== undefined; frame = frames.next())
          if (state === "open") send(Buffer.from(frame));
      },
    };
  }
}
