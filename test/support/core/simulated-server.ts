import { type ServerChannel, VirtualClient } from "../../../sim/virtual/virtual-client.ts";
import type { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { VirtualServer } from "../../../sim/virtual/virtual-server.ts";
import type { Rng } from "../../../src/base/ports.ts";
import { Client } from "../../../src/client/client.ts";
import type { ClientLink, ClientLinkHandler, ClientPorts } from "../../../src/client/client-ports.ts";
import { type ConnectOptions, resolveOptions } from "../../../src/client/options.ts";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { override } from "../override.ts";

/** How long a byte may be in flight, in ms. */
const DELAY_MS_MAX = 20;

/**
 * One server on a virtual disk, production clients, and a network that delays, cuts and drops data in flight. All
 * randomness comes from the seed.
 */
export class SimulatedServer {
  readonly clock: VirtualClock;
  readonly #rng: Rng;
  readonly #links = new Set<VirtualSocket>();
  #disk: VirtualDisk;
  #server: VirtualServer | undefined;

  constructor(clock: VirtualClock, rng: Rng) {
    this.clock = clock;
    this.#rng = rng;
    this.#disk = new VirtualDisk({
      rng,
      delay: () => new Promise((done) => clock.after(rng.below(8), done)),
    });
  }

  async start(): Promise<void> {
    const { clock } = this;
    this.#server = await clock.runUntil(
      VirtualServer.boot({ disk: this.#disk, clock, rng: this.#rng, snapCount: 12 }),
    );
  }

  /** Breaks every connection, and drops the data in flight. */
  cut(): void {
    for (const link of [...this.#links]) link.break();
  }

  /** Simulates a power failure, which may tear unsynced writes. The server restarts after a delay. */
  async crash(): Promise<void> {
    this.#server?.kill();
    this.#server = undefined;
    this.cut();
    this.#disk = this.#disk.reboot("torn", this.#rng);
    await this.clock.advance(this.#rng.below(400));
    await this.start();
  }

  /** `adapt` lets a test inject faults into this client alone. */
  client(options: ConnectOptions = {}, adapt = (ports: ClientPorts): ClientPorts => ports): Client {
    const rng = this.#rng;
    return new Client(
      { servers: [{ host: "virtual", port: 1 }], chroot: "" },
      resolveOptions(options),
      adapt({
        clock: this.clock,
        timer: this.clock,
        rng,
        log: SILENT_LOG,
        dial: (_server, handler) => this.#dial(handler),
        md5: () => {
          throw new Error("no SASL here");
        },
      }),
    );
  }

  #dial(handler: ClientLinkHandler): ClientLink {
    const link = new VirtualSocket(this.clock, this.#rng, handler, () => this.#links.delete(link));
    this.#links.add(link);
    link.later(() => {
      if (this.#server === undefined) link.fail("refused");
      else link.open(this.#server);
    });
    return link;
  }
}

/** Both ends of one connection. Each direction is ordered and has latency. */
class VirtualSocket implements ClientLink {
  readonly #clock: VirtualClock;
  readonly #rng: Rng;
  readonly #handler: ClientLinkHandler;
  readonly #gone: () => void;
  readonly #frames = new FrameReader();
  #upstream: ServerChannel | undefined;
  #lastAtMs = 0;
  #hasEnded = false;

  constructor(clock: VirtualClock, rng: Rng, handler: ClientLinkHandler, gone: () => void) {
    this.#clock = clock;
    this.#rng = rng;
    this.#handler = handler;
    this.#gone = gone;
  }

  /** Runs after a delay, and never before anything that was scheduled earlier. */
  later(callback: () => void): void {
    const nowMs = this.#clock.now().elapsedMs;
    this.#lastAtMs = Math.max(this.#lastAtMs, nowMs + this.#rng.below(DELAY_MS_MAX));
    this.#clock.after(this.#lastAtMs - nowMs, () => {
      if (!this.#hasEnded) callback();
    });
  }

  open(server: VirtualServer): void {
    const end = {
      connect: (link: ServerChannel): void => {
        this.#upstream = link;
      },
      receive: (bytes: Uint8Array, isClosing: boolean): void => {
        const copy = Uint8Array.from(bytes);
        this.later(() => this.#handler.received(copy));
        if (isClosing) this.later(() => this.fail("lost"));
      },
    };
    server.connect(override(new VirtualClient(), end), 0);
    this.#handler.opened();
  }

  write(bytes: Uint8Array): void {
    const copy = Uint8Array.from(bytes);
    this.later(() => {
      this.#frames.push(copy);
      for (let frame = this.#frames.next(); frame !== undefined; frame = this.#frames.next())
        this.#upstream?.frame(frame);
    });
  }

  close(): void {
    const upstream = this.#upstream;
    this.#end();
    this.#clock.after(this.#rng.below(DELAY_MS_MAX), () => upstream?.close());
  }

  break(): void {
    const upstream = this.#upstream;
    this.fail("lost");
    upstream?.close();
  }

  fail(kind: "lost" | "refused"): void {
    if (this.#hasEnded) return;
    this.#end();
    this.#handler.closed({ kind, message: kind === "lost" ? "broke" : "refuses connections" });
  }

  #end(): void {
    this.#hasEnded = true;
    this.#gone();
  }
}
