import type { Disk, Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import type { Config } from "../../src/config/config.ts";
import { fixedBudget } from "../../src/core/memory/memory-budget.ts";
import type { Database } from "../../src/core/tree/database.ts";
import type { Peer } from "../../src/core/zab/peer.ts";
import type { TransferResult } from "../../src/core/zab/transfer/transfer-result.ts";
import type { SessionId } from "../../src/protocol/session-id.ts";
import type { SetAsideWatch } from "../../src/server/disk/set-aside-watch.ts";
import type { SpaceKeeper } from "../../src/server/disk/space-keeper.ts";
import { prepareMember } from "../../src/server/ensemble/member-start.ts";
import type { FeedLimits } from "../../src/server/feed/limits.ts";
import { awaitMembership } from "../../src/server/joining/await-membership.ts";
import { completeJoin } from "../../src/server/joining/promotion.ts";
import type { ServerContext } from "../../src/server/server-context.ts";
import { ServerRun } from "../../src/server/server-run.ts";
import { virtualSeeds } from "../joining/virtual-seeds.ts";
import { type QuorumRule, quorumRuleOf } from "../observe/quorum-rule.ts";
import { TICK_MS } from "../shapes/zoo-cfg.ts";
import type { SlowWalks } from "../slow-walks.ts";
import { hostOf, type World } from "../world.ts";
import { loadedModules } from "./loaded-modules.ts";
import { listenOn } from "./virtual-client-port.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import { CONFIG_FILE, configOn } from "./virtual-config.ts";
import { type CrashKind, type DiskOperation, VirtualDisk } from "./virtual-disk.ts";
import { VirtualIoThread } from "./virtual-io-thread.ts";
import type { VirtualNetwork } from "./virtual-network.ts";
import { VirtualClocks, VirtualProcess } from "./virtual-process.ts";

/** Long enough that packets and faults arrive during a purge. */
const PURGE_MS = 20;

export interface VirtualMemberOptions {
  readonly sid: number;
  /** The initial zoo.cfg, or undefined if the machine has no server yet (see {@link VirtualMember.configure}). */
  readonly config: string | undefined;
  /** Whether the server may be removed from the ensemble, in which case it is allowed to fail at startup. */
  readonly mayBeNonMember: boolean;
  readonly feedLimits?: FeedLimits;
  /** The `-D` flags for the server process. */
  readonly flags?: readonly string[];
  /** Overrides the highest zxid counter of an epoch. */
  readonly counterMax?: number | undefined;
  /** Replaces the memory budget with one that limits only the buffers. */
  readonly bufferBytesMax?: number | undefined;
  /** The same for the links between servers alone, so that their limits can be below those of the other buffers. */
  readonly linkBufferBytes?: number | undefined;
  readonly hasIoThread?: boolean;
  /** Changes the configuration at each start. */
  readonly adjust?: ((config: Config, rng: Rng) => Config) | undefined;
  readonly seed: number;
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly world: World;
  /** Slows down snapshots. By default they are written at full speed. */
  readonly walks?: SlowWalks;
  /** Wraps the server's disk to plant a bug. */
  readonly wrapDisk?: (disk: Disk) => Disk;
  /** Called when the process exits by itself or fails to start. */
  readonly ended: (member: VirtualMember) => void;
}

/** When the log has room for a DIFF. */
export type LogRoom = "at once" | "after a purge" | "never";

/**
 * One machine of the ensemble, with its clocks, disk and network address. It runs the production server and provides
 * methods for injecting faults.
 */
export class VirtualMember {
  readonly sid: number;
  readonly host: string;
  readonly clocks: VirtualClocks;
  /** The extra latency of each write and sync, in ms of simulator time. */
  diskSlowerByMs = 0;
  /** Replaces the random latency of the disk, and {@link diskSlowerByMs}. */
  diskLatencyMs: ((operation: DiskOperation, path: string) => number) | undefined;
  /** Decides for each DIFF whether it fits into the log. The virtual disk reports no size, so by default it does. */
  logRoom: (() => LogRoom) | undefined;
  #disk: VirtualDisk;
  #process: VirtualProcess | undefined;
  /** Whether the server should be restarted after it stops. */
  isWanted: boolean;
  /** The state machine of the running process, as captured by {@link hookPeers}. */
  peer: Peer | undefined;
  ioThread: VirtualIoThread | undefined;
  #server: ServerRun | undefined;
  #setAside: SetAsideWatch | undefined;
  #isExpected = false;
  #isStopping = false;
  #crash: CrashKind = "torn";
  #startCount = 0;
  readonly #rng: Rng;
  readonly #options: VirtualMemberOptions;

  constructor(options: VirtualMemberOptions) {
    const { sid, seed, clock, world } = options;
    this.#options = options;
    this.sid = sid;
    this.host = hostOf(sid);
    this.#rng = createPrng(seed * 64 + sid);
    this.clocks = new VirtualClocks(clock, {
      rate: 1 + (this.#rng.below(2001) - 1000) / 100_000,
      elapsedMs: this.#rng.below(1_000_000_000),
      wallOffsetMs: this.#rng.below(20_000) - 10_000,
    });
    this.#disk = this.#newDisk();
    this.isWanted = options.config !== undefined;
    if (options.config !== undefined) this.#write(options.config);
    world.useDisk(sid, this.#disk);
  }

  #newDisk(): VirtualDisk {
    const { sid, world, ended } = this.#options;
    return new VirtualDisk({
      rng: this.#rng,
      delay: (operation, path) => this.#diskDelay(operation, path),
      onDurable: () => world.becameDurable(sid),
      onPowerOff: () => {
        this.powerFailed(this.#crash);
        ended(this);
      },
    });
  }

  get isOn(): boolean {
    return this.#process !== undefined;
  }

  get isPaused(): boolean {
    return this.#process?.isPaused ?? false;
  }

  get disk(): VirtualDisk {
    return this.#disk;
  }

  get startCount(): number {
    return this.#startCount;
  }

  /** Sids of the configuration that the server would start with. */
  get storedMembers(): readonly number[] {
    return [...this.#storedRule.lines.keys()];
  }

  /** Whether the server may fail at startup, because it has no peer to repair damaged data from. */
  get #isDamagedAndAlone(): boolean {
    const isAlone = this.#storedRule.voters.every((voter) => voter === this.sid);
    return isAlone && this.#options.world.durable(this.sid).isDamaged;
  }

  /** The running server's metrics, as `mntr` reports them. */
  get metrics(): Map<string, number> {
    return new Map([...(this.#server?.view.monitorValues() ?? [])].map(({ name, value }) => [name, value]));
  }

  get #storedRule(): QuorumRule {
    const text = (path: string): string => Buffer.from(this.#disk.get(path) ?? []).toString("latin1");
    const config = text(CONFIG_FILE);
    const dynamic = /^dynamicConfigFile=(.*)$/m.exec(config)?.[1];
    return quorumRuleOf(dynamic === undefined ? config : text(dynamic));
  }

  /** Whether the stored configuration lists this server. If not, the server fails to start. */
  get listsItself(): boolean {
    return this.storedMembers.includes(this.sid);
  }

  /** Writes zoo.cfg while the server is stopped. */
  configure(config: string): void {
    this.#write(config);
    this.#options.world.see({ kind: "configured", server: this.sid });
  }

  #write(config: string): void {
    this.#disk.put(CONFIG_FILE, new TextEncoder().encode(config));
  }

  /** The server's in-memory database, or undefined while it is not serving. */
  get database(): Database | undefined {
    return this.peer?.server?.database;
  }

  /** Whether the running server tracks this global or local session. */
  knowsSession(id: SessionId): boolean {
    return this.peer?.server?.sessions.get(id) !== undefined;
  }

  /** Starts the server after the previous process has exited. */
  start(): void {
    const { clock, network, world, walks, sid } = this.#options;
    const process = new VirtualProcess(clock, this.clocks);
    this.#process = process;
    // The new process is still allowed to fail if the disk is still full or broken.
    this.#isExpected = this.#disk.isFailing;
    this.#isStopping = false;
    this.#startCount++;
    world.see({ kind: "started", server: sid });
    const attached = network.attach(this.host, process);
    const { wrapDisk = (disk: Disk): Disk => disk, bufferBytesMax } = this.#options;
    const log = world.log(sid);
    void (async () => {
      try {
        const provided = this.#config();
        if (this.#options.hasIoThread)
          this.ioThread = new VirtualIoThread(process, this.#rng, TICK_MS / 4, () => {
            log.warn({}, "an I/O thread has failed");
            this.#endedByItself(undefined);
          });
        const system = {
          disk: wrapDisk(this.#disk),
          clock: process,
          timer: walks?.timer(process) ?? process,
          rng: createPrng(this.#rng.uint32()),
          log: { ...log, debug: () => {} },
          network: attached,
          prepareMember: async (...[config, ports, storage]: Parameters<typeof prepareMember>) => {
            this.#setAside = storage.setAside;
            this.#decideLogRoom(storage.space, process);
            const connect = await prepareMember(config, ports, storage);
            return (context: ServerContext) => connect(this.#withLinkBudget(context));
          },
          modules: loadedModules(this.#options.feedLimits),
          maintainsHistory: false,
          listen: listenOn(attached, this.ioThread),
          fileDescriptors: () => null,
          ...(bufferBytesMax && { budget: { ...fixedBudget(Number.POSITIVE_INFINITY), bufferBytesMax } }),
        };
        const joinPorts = provided.joining && {
          ...system,
          seeds: virtualSeeds(attached, process, system.rng),
        };
        const config = joinPorts === undefined ? provided : await awaitMembership(provided, joinPorts);
        const server = await ServerRun.recover(config, system);
        if (process.isDead) return;
        this.#server = server;
        await server.listen();
        if (joinPorts !== undefined) void completeJoin(config, joinPorts, server);
        const failure = await server.ended;
        if (!process.isDead)
          this.#endedByItself(failure?.message ?? (this.#isStopping ? undefined : "it was closed"));
      } catch (error) {
        if (process.isDead) return;
        const reason = error instanceof Error ? error.message : String(error);
        const isExpected =
          this.#isExpected || this.#isDamagedAndAlone || (this.#options.mayBeNonMember && !this.listsItself);
        world.see({ kind: "refused", server: sid, reason, isExpected });
        this.#endedByItself(undefined);
      }
    })();
  }

  #decideLogRoom(space: SpaceKeeper, process: VirtualProcess): void {
    let room: LogRoom = "at once";
    space.hasLogRoom = () => (room = this.logRoom?.() ?? "at once") === "at once";
    space.makeLogRoom = () => process.wait(PURGE_MS).then(() => room !== "never");
  }

  #withLinkBudget(context: ServerContext): ServerContext {
    const { linkBufferBytes: bufferBytesMax } = this.#options;
    if (bufferBytesMax === undefined) return context;
    const budget = { ...fixedBudget(Number.POSITIVE_INFINITY), bufferBytesMax };
    return { ...context, ports: { ...context.ports, budget } };
  }

  /** Stops the server as SIGTERM does. It then exits by itself. */
  stop(): void {
    this.#isStopping = true;
    this.#process?.enter(() => void this.#server?.close());
  }

  /** Requests a change of leader as the admin command does. Undefined if the server does not run. */
  transferLeadership(successor: number | undefined): Promise<TransferResult> | undefined {
    return this.#server?.view.transferLeadership(successor);
  }

  /** Kills the process but leaves the machine running. */
  kill(): void {
    if (!this.#end()) return;
    this.#options.network.processEnded(this.host);
    this.#disk.processEnded();
  }

  /** Cuts the machine's power. `kind` determines what happens to unsynced data. */
  powerFailed(kind: CrashKind): void {
    this.#end();
    this.#options.network.powerFailed(this.host);
    this.#disk = this.#disk.reboot(kind, this.#rng);
    this.#options.world.useDisk(this.sid, this.#disk);
  }

  /** Cuts the power, and empties the disk. */
  loseDisk(): void {
    this.powerFailed("lost");
    this.emptyDisk();
  }

  /** Kills the process, and replaces the disk by one that holds only the initial zoo.cfg. */
  emptyDisk(): void {
    this.kill();
    this.#options.world.see({ kind: "emptied", server: this.sid });
    this.#disk = this.#newDisk();
    this.#write(this.#options.config!);
    this.#options.world.useDisk(this.sid, this.#disk);
  }

  /** The power fails just before the `change`th change of the disk from now is acknowledged. */
  powerFailsAt(change: number, kind: CrashKind): void {
    this.#crash = kind;
    this.#disk.cutPowerAt(this.#disk.changes + change);
  }

  pause(): void {
    this.#process?.pause();
  }

  resume(): void {
    this.#process?.resume();
  }

  /** Allows this server to fail, also at startup, because a disk fault has been injected. */
  allowFailure(): void {
    this.#isExpected = true;
  }

  /** Restores the disk's free space and removes its injected faults. */
  repairDisk(): void {
    this.#disk.capacityBytes = Number.POSITIVE_INFINITY;
    this.#disk.clearFaults();
  }

  #end(): boolean {
    if (this.#process === undefined) return false;
    this.#process.kill();
    this.#process = undefined;
    this.peer = this.#server = this.#setAside = undefined;
    this.#options.world.see({ kind: "ended", server: this.sid });
    return true;
  }

  #endedByItself(failure: string | undefined): void {
    const { world, ended, sid } = this.#options;
    if (failure !== undefined) {
      world.see({ kind: "failed", server: sid, reason: failure, isExpected: this.#isExpected });
    }
    this.kill();
    ended(this);
  }

  #config(): Config {
    const { sid, flags, counterMax, adjust } = this.#options;
    const stored = configOn(this.#disk, sid, flags);
    const config = adjust?.(stored, this.#rng) ?? stored;
    return counterMax === undefined ? config : { ...config, ensemble: { ...config.ensemble, counterMax } };
  }

  /** Set-aside advances by disk operations, so it is checked at each of them. */
  #checkSetAside(): void {
    try {
      this.#setAside?.checkInvariants();
    } catch (error) {
      this.#options.world.see({ kind: "failed", server: this.sid, reason: String(error), isExpected: false });
    }
  }

  #diskDelay(operation: DiskOperation, path: string): Promise<void> {
    this.#checkSetAside();
    const isSlow = operation === "write" || operation === "sync";
    const ms =
      this.diskLatencyMs?.(operation, path) ?? (isSlow ? this.#rng.below(3) + this.diskSlowerByMs : 0);
    return ms === 0 ? Promise.resolve() : (this.#process?.wait(ms) ?? new Promise(() => {}));
  }
}
