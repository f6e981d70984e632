import type { Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import { Client } from "../../src/client/client.ts";
import { ZooKeeperError } from "../../src/client/errors.ts";
import { resolveOptions } from "../../src/client/options.ts";
import { STOP_TIME } from "../../src/recipes/holds/grace.ts";
import { Hold, type HoldOptions } from "../../src/recipes/holds/hold.ts";
import type { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { dialOn } from "../virtual/virtual-client-port.ts";
import { VirtualClocks, VirtualProcess } from "../virtual/virtual-process.ts";
import { CLIENT_PORT, hostOf } from "../world.ts";
import type { OneHolder, Term } from "./one-holder.ts";

const LOCK = "/lock";
const SILENT = { debug() {}, info() {}, warn() {} };

export interface ContenderOptions extends HoldOptions {
  readonly name: string;
  /** The servers or the proxy, in the order in which it tries them. */
  readonly sids: readonly number[];
  readonly timeoutMs: number;
  readonly failover: "transparent" | "reconnect";
  /** Whether it reads all the time, so that a member that is cut off has something to reply to. */
  readonly isBusy: boolean;
  readonly rng: Rng;
}

/** A process with the production client and `Hold`. It takes one lock whenever that is free, and never gives it up. */
export class Contender {
  readonly name: string;
  readonly client: Client;
  readonly process: VirtualProcess;
  hold: Hold | undefined;
  readonly #cluster: ScriptedCluster;
  readonly #checker: OneHolder;
  readonly #options: ContenderOptions;

  constructor(cluster: ScriptedCluster, checker: OneHolder, options: ContenderOptions) {
    const { name, sids, timeoutMs, failover, rng } = options;
    const { clock, network } = cluster;
    this.name = name;
    this.#cluster = cluster;
    this.#checker = checker;
    this.#options = options;
    const rate = 1 + (rng.below(21) - 10) / 1000;
    const process = (this.process = new VirtualProcess(clock, new VirtualClocks(clock, { rate })));
    this.client = new Client(
      { servers: sids.map((sid) => ({ host: hostOf(sid), port: CLIENT_PORT })), chroot: "" },
      resolveOptions({ sessionTimeoutMs: timeoutMs, failover, serverOrder: "asListed", retry: false }),
      {
        clock: process,
        timer: process,
        rng: createPrng(rng.uint32()),
        log: SILENT,
        dial: dialOn(network.attach(name, process)),
        md5: (bytes) => bytes,
      },
    );
    void this.#repeat(() => this.#contend());
    if (options.isBusy) void this.#repeat(() => this.client.exists(LOCK));
  }

  /** Stalls the event loop. The process learns nothing meanwhile, and does no work. */
  stall(ms: number): void {
    const { clock, world } = this.#cluster;
    this.process.pause();
    clock.after(ms, () => {
      // Its work may be the first callback to run, before any timer or packet.
      if (this.hold?.isHeld === false) this.hold = undefined;
      this.process.resume();
      this.#checker.check(world.nowMs);
    });
  }

  async #repeat(step: () => Promise<unknown>): Promise<void> {
    for (;;) {
      await step().catch((error) => (error instanceof ZooKeeperError ? undefined : Promise.reject(error)));
      await this.process.wait(this.#options.timeoutMs / 50);
    }
  }

  async #contend(): Promise<void> {
    const { client } = this;
    if (this.hold?.isHeld) return;
    const found = await client.exists(LOCK);
    // Like an election, it resumes if the znode has survived.
    if (found !== null && client.session?.id.equals(found.ephemeralOwner) !== true) return;
    if (found === null) await client.create(LOCK, { mode: "ephemeral" });
    const stat = await client.exists(LOCK);
    if (stat === null) return;
    const hold = new Hold(client, { path: LOCK, name: "lock", stat }, this.#options);
    // Otherwise the watch would wait for a real timer.
    hold.watchNow();
    if (hold.isHeld) this.#begin((this.hold = hold));
  }

  #begin(hold: Hold): void {
    const { world } = this.#cluster;
    const { name, process } = this;
    const term: Term = { name, isWorking: () => !process.isPaused && hold.isHeld };
    hold.signal.addEventListener("abort", () => {
      // Work that was stalled has not run, and finds the signal aborted.
      const wasStalled = process.isPaused || process.resumedAtMs === world.nowMs;
      term.stoppedByMs = world.nowMs + (wasStalled ? 0 : this.#options.timeoutMs * STOP_TIME);
    });
    for (const earlier of this.#checker.terms) if (earlier.name === name) earlier.stoppedByMs = 0;
    this.#checker.begin(term, world.nowMs);
  }
}
