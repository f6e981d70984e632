import { createHash } from "node:crypto";
import type { Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import { Client } from "../../src/client/client.ts";
import { followEnsemble } from "../../src/client/ensemble-follower.ts";
import { ZooKeeperError } from "../../src/client/errors.ts";
import { op } from "../../src/client/operations.ts";
import { type ClientLog, resolveOptions, type SaslOptions } from "../../src/client/options.ts";
import type { Stat } from "../../src/protocol/records/data.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { checkMoveInvariants } from "../observe/move-invariants.ts";
import type { Observation } from "../observe/observation.ts";
import { dialOn } from "../virtual/virtual-client-port.ts";
import type { VirtualClock } from "../virtual/virtual-clock.ts";
import type { VirtualNetwork } from "../virtual/virtual-network.ts";
import { VirtualClocks, VirtualProcess } from "../virtual/virtual-process.ts";
import { CLIENT_PORT, hostOf, type World } from "../world.ts";

export interface WorkloadClientOptions {
  readonly name: string;
  /** The servers that the client may connect to. */
  readonly servers: readonly number[];
  /** Whether the client updates its server list from the ensemble's configuration. */
  readonly followsEnsemble?: boolean;
  readonly seed: number;
  readonly sessionTimeoutMs: number;
  /** The maximum pause between two calls, in ms. */
  readonly thinkMs: number;
  /** Whether the client accepts a read-only server. */
  readonly takesReadOnly?: boolean;
  /** Whether the session moves between servers unnoticed. By default the client reconnects, as other clients do. */
  readonly movesSession?: boolean;
  readonly serverOrder?: "shuffled" | "asListed";
  /** The ids of its `preferredServers`. */
  readonly preferred?: readonly number[] | undefined;
  /** How the client logs in, if it does. */
  readonly sasl?: SaslOptions | undefined;
  /** Actions to perform in addition to the standard ones. */
  readonly actions?: readonly WorkloadAction[];
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly world: World;
}

const SILENT = { debug() {}, info() {}, warn() {}, error() {}, fatal() {} };
const SHARED = "/shared";
const PARENTS = ["/w", "/q", "/e", SHARED];
/** The maximum number of pipelined sets in one burst. */
const BURST_MAX = 6;
const DEADLINE_MS = 8_000;

/** One action of a client. */
export type WorkloadAction = (self: WorkloadClient) => Promise<void>;

/** The standard actions. An action that is listed twice is chosen twice as often. */
const ACTIONS: readonly WorkloadAction[] = [
  (self) => self.set(),
  (self) => self.set(),
  (self) => self.burst(),
  (self) => self.create("persistent-sequential"),
  (self) => self.create("ephemeral-sequential"),
  (self) => self.remove(),
  (self) => self.multi(),
  (self) => self.getOwn(),
  (self) => self.setShared(),
  (self) => self.watchShared(),
  (self) => self.getShared(),
  (self) => self.client.sync("/"),
];

/**
 * A production client on its own virtual machine. It performs random writes, reads and watches in sequence, and reports
 * the results to the checkers.
 */
export class WorkloadClient {
  readonly name: string;
  readonly client: Client;
  readonly #options: WorkloadClientOptions;
  readonly #rng: Rng;
  readonly #process: VirtualProcess;
  readonly #path: string;
  readonly #actions: readonly WorkloadAction[];
  /** The maximum pause between two calls, in ms. */
  thinkMs: number;
  #sequence = 0;
  #writesWanted = 0;
  #created: string[] = [];
  #isStopped = false;
  #isEnded = false;
  acknowledged = 0;
  failed = 0;

  constructor(options: WorkloadClientOptions) {
    const { name, servers, seed, clock, network, world, sessionTimeoutMs } = options;
    const { followsEnsemble, takesReadOnly } = options;
    if (options.movesSession === true) checkMoveInvariants();
    this.#options = options;
    this.thinkMs = options.thinkMs;
    this.#actions = [...ACTIONS, ...(options.actions ?? [])];
    this.name = name;
    this.#path = `/w/${name}`;
    this.#rng = createPrng(seed);
    const clocks = new VirtualClocks(clock, { rate: 1 + (this.#rng.below(2001) - 1000) / 100_000 });
    this.#process = new VirtualProcess(clock, clocks);
    const dial = dialOn(network.attach(name, this.#process));
    this.client = new Client(
      { servers: servers.map((server) => ({ host: hostOf(server), port: CLIENT_PORT })), chroot: "" },
      resolveOptions({
        sessionTimeoutMs,
        requestDeadlineMs: DEADLINE_MS,
        readOnly: takesReadOnly === true ? "allowed" : "refused",
        failover: options.movesSession === true ? "transparent" : "reconnect",
        serverOrder: options.serverOrder ?? "shuffled",
        preferredServers: options.preferred?.map((server) => `${hostOf(server)}:${CLIENT_PORT}`),
        backoff: { initialMs: 50, maxMs: 400 },
        ...(options.sasl === undefined ? {} : { sasl: options.sasl }),
      }),
      {
        clock: this.#process,
        timer: this.#process,
        rng: createPrng(this.#rng.uint32()),
        log: options.movesSession === true ? this.#moveLog() : SILENT,
        dial(server, handler) {
          world.clientDialled(name);
          return dial(server, handler);
        },
        md5: (bytes) => createHash("md5").update(bytes).digest(),
      },
    );
    if (followsEnsemble === true) followEnsemble(this.client, SILENT);
    this.client.on("state", (state) => world.see({ kind: "state", client: name, state }));
    this.client.on("session", ({ id }) => {
      world.see({ kind: "session", client: name, session: id.key });
    });
  }

  #moveLog(): ClientLog {
    const { name, world } = this.#options;
    const info = (_fields: object, message: string): void =>
      world.see({ kind: "clientLogLine", client: name, message });
    return { ...SILENT, info };
  }

  /** Performs actions until {@link stop} is called. */
  async run(): Promise<void> {
    while (!this.#isStopped) {
      await this.#process.wait(1 + this.#rng.below(this.thinkMs));
      if (this.#isStopped) break;
      if (this.acknowledged < this.#writesWanted) await this.attempt((self) => self.set());
      else await this.attempt(this.#actions[this.#rng.below(this.#actions.length)]!);
    }
    this.#isEnded = true;
  }

  /** Makes {@link run} choose only plain writes until `count` writes have been acknowledged in total. */
  writeUntil(count: number): void {
    this.#writesWanted = count;
  }

  /** Opens a session, creates an ephemeral znode, and then sends only pings. */
  async idle(): Promise<void> {
    let session: string | undefined;
    while (!this.#isStopped) {
      const current = this.client.session?.id.key;
      if (current !== session && this.client.state === "connected") {
        await this.attempt((self) => self.create("ephemeral-sequential"));
        session = current;
      }
      await this.#process.wait(500);
    }
    this.#isEnded = true;
  }

  /** Repeats `act` with pauses of up to `pauseMs`, until {@link stop} is called. */
  async repeat(pauseMs: number, act: (client: Client, rng: Rng) => Promise<void>): Promise<void> {
    while (!this.#isStopped) {
      await this.#process.wait(this.#rng.below(pauseMs));
      await this.attempt(({ client }) => act(client, this.#rng));
    }
    this.#isEnded = true;
  }

  /** Creates the znodes that all clients need, retrying until it succeeds. */
  async prepare(): Promise<void> {
    for (const path of PARENTS) {
      while (!this.#isStopped) {
        try {
          await this.client.ensurePath(path);
          break;
        } catch (error) {
          this.#checkError(error);
          await this.#process.wait(100);
        }
      }
    }
  }

  /** Stops starting new actions. */
  stop(): void {
    this.#isStopped = true;
  }

  get isGone(): boolean {
    return this.#process.isDead;
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Simulates the loss of the client's machine, which leaves its session to expire. */
  kill(): void {
    this.stop();
    this.#process.kill();
    this.#options.network.powerFailed(this.name);
  }

  /** Performs one action, which may fail as faults make calls fail. */
  async attempt(act: WorkloadAction): Promise<void> {
    try {
      await act(this);
    } catch (error) {
      this.failed++;
      this.#checkError(error);
    }
  }

  /** Calls are expected to fail under faults, but only with known errors. */
  #checkError(error: unknown): void {
    if (error instanceof ZooKeeperError) return;
    this.#options.world.fail(
      "client",
      `${this.name}: ${error instanceof Error ? error.stack : String(error)}`,
    );
  }

  #see(seen: Observation): void {
    this.#options.world.see(seen);
  }

  #acknowledge(zxid: Zxid, path: string, data: string | null): void {
    this.acknowledged++;
    this.#see({ kind: "acknowledged", client: this.name, zxid, path, data });
  }

  #nextData(): string {
    return `${this.name}:${++this.#sequence}`;
  }

  async set(): Promise<void> {
    const data = this.#nextData();
    try {
      this.#acknowledge((await this.client.set(this.#path, data)).mzxid, this.#path, data);
    } catch (error) {
      if ((error as { code?: string }).code !== "NONODE") throw error;
      const { zxid } = await this.client.create(this.#path, { data });
      this.#acknowledge(zxid, this.#path, data);
    }
  }

  async burst(): Promise<void> {
    const calls: Promise<void>[] = [];
    for (let left = 1 + this.#rng.below(BURST_MAX); left > 0; left--) {
      const data = this.#nextData();
      calls.push(
        this.client.set(this.#path, data).then((stat) => this.#acknowledge(stat.mzxid, this.#path, data)),
      );
    }
    for (const result of await Promise.allSettled(calls)) {
      if (result.status === "rejected") throw result.reason;
    }
  }

  async create(mode: "persistent-sequential" | "ephemeral-sequential"): Promise<void> {
    const data = this.#nextData();
    const parent = mode === "persistent-sequential" ? "/q" : "/e";
    const { zxid, path } = await this.client.create(`${parent}/${this.name}-`, { data, mode });
    this.#created.push(path);
    this.#acknowledge(zxid, path, data);
  }

  async remove(): Promise<void> {
    const path = this.#created.shift();
    if (path !== undefined) await this.client.delete(path);
  }

  async multi(): Promise<void> {
    const data = this.#nextData();
    const [set] = await this.client.multi([
      op.set(this.#path, data),
      op.create(`/q/${this.name}-m-`, { data, mode: "persistent-sequential" }),
    ]);
    this.#acknowledge(set.stat.mzxid, this.#path, data);
  }

  async getOwn(): Promise<void> {
    const { stat } = await this.client.get(this.#path);
    this.#read("read", this.#path, stat);
  }

  async setShared(): Promise<void> {
    const data = this.#nextData();
    this.#acknowledge((await this.client.set(SHARED, data)).mzxid, SHARED, data);
  }

  async watchShared(): Promise<void> {
    let hasCome = false;
    const watch = (): void => {
      hasCome = true;
      this.#see({ kind: "notified", client: this.name, path: SHARED });
    };
    const { stat } = await this.client.get(SHARED, { watch });
    // The event may have arrived right after the reply, before this code resumed.
    this.#read(hasCome ? "read" : "watched", SHARED, stat);
  }

  async getShared(): Promise<void> {
    const { stat } = await this.client.get(SHARED);
    this.#read("read", SHARED, stat);
  }

  #read(kind: "read" | "watched", path: string, { mzxid }: Stat): void {
    this.#see({ kind, client: this.name, path, mzxid });
  }
}
