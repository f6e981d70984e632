import { createPrng } from "../../src/base/prng.ts";
import type { Peer } from "../../src/core/zab/peer.ts";
import { several } from "../bugs/several.ts";
import { allCheckers } from "../checkers/all-checkers.ts";
import { Locks } from "../checkers/clients/locks.ts";
import { Transparency } from "../checkers/clients/transparency.ts";
import { BrokenConnections } from "../features/broken-connections.ts";
import { PARTITION_ACTIONS } from "../features/deposed-leaders.ts";
import type { Feature, FeatureContext, PartitionActions } from "../features/feature.ts";
import { featuresOf } from "../features/features-of.ts";
import { CLIENT_LOGIN, CLIENT_WITH_WRONG_PASSWORD } from "../features/sasl.ts";
import { ShortSessions } from "../features/short-sessions.ts";
import { fillMemory } from "../fill-memory.ts";
import { foreignLearners } from "../foreign-learners.ts";
import { type Mode, type ModeName, modeFlags } from "../modes/mode.ts";
import { modeActions, takesReadOnly } from "../modes/mode-actions.ts";
import { modeCheckers } from "../modes/mode-checkers.ts";
import { ModeClients } from "../modes/mode-clients.ts";
import { ModeCounts } from "../modes/mode-counts.ts";
import { ModeFaults } from "../modes/mode-faults.ts";
import { moveActions } from "../modes/move-actions.ts";
import { countOverload } from "../modes/overload.ts";
import { Nemesis } from "../nemesis.ts";
import { hookPeers, type PeerMutation } from "../observe/peer-hooks.ts";
import { Trace, type TraceWriter } from "../observe/trace.ts";
import { MemberOperator } from "../shapes/member-operator.ts";
import { changeQuorums, changeRole } from "../shapes/operators.ts";
import { randomPreference } from "../shapes/preferences.ts";
import { membershipTextOf, type Shape, type ShapeName } from "../shapes/shape.ts";
import { randomTiming } from "../shapes/timings.ts";
import { zooCfgOf } from "../shapes/zoo-cfg.ts";
import { type SlowWalks, walksOf } from "../slow-walks.ts";
import { VirtualClock } from "../virtual/virtual-clock.ts";
import { type LogRoom, VirtualMember, type VirtualMemberOptions } from "../virtual/virtual-member.ts";
import { VirtualNetwork } from "../virtual/virtual-network.ts";
import { type Violation, World } from "../world.ts";
import { type WorkloadAction, WorkloadClient } from "./ensemble-workload.ts";
import { TINY_BUFFER_BYTES } from "./majority-phase.ts";
import { RECOVERY_MS, RecoveryPhase, THINK_MS } from "./recovery-phase.ts";
import { planOf } from "./run-plan.ts";

export interface EnsembleRunOptions {
  readonly seed: number;
  /** The number of voters: 3 (default) or 5. The `groups` shape chooses its own number. */
  readonly servers?: number;
  /** How the ensemble is set up; the seed's choice by default. */
  readonly shape?: ShapeName;
  /** A planted bug. */
  readonly bug?: PlantedBug;
  /** How long faults are injected, in ms; 20 s by default. */
  readonly faultsMs?: number;
  /** Overrides the mode that the seed chooses. A planted bug that names no mode runs in `plain`. */
  readonly mode?: ModeName;
  /** Makes leaders treat all learners as Apache servers. The mode then defaults to `plain`. */
  readonly isForeign?: boolean;
  /** Gives every server a `dataLogDir` separate from its `dataDir`. */
  readonly hasLogDirectory?: boolean;
  /** Makes every server defer snapshots with `snapshot.minInterval`. */
  readonly hasSnapshotInterval?: boolean;
  /** Gives every server a small `treeMemoryLimit`, and lets one client fill and empty the tree. */
  readonly hasMemoryLimit?: boolean;
  /** Lets the sessions of all clients move between servers unnoticed. A planted bug can ask for that too. */
  readonly movesSessions?: boolean;
  /** Adds short sessions, and draws `tickTime` and `syncLimit` at each start. Default: even seeds of the mode `plain`. */
  readonly testsLeases?: boolean;
  /** Draws a list of `preferredLeaders` at each start, in place of a timing, and lets each client prefer a server. */
  readonly hasPreferences?: boolean;
  /** Selects the checkers to run; all by default. */
  readonly checks?: (name: string) => boolean;
  /** Returns further actions for the client of this name. */
  readonly actions?: (client: string) => readonly WorkloadAction[];
  /** What clients do while a replaced leader may still serve. */
  readonly partitionActions?: PartitionActions;
  /** Receives a human-readable trace. */
  readonly write?: TraceWriter;
}

/** A bug that the simulator injects by wrapping the production code. */
export interface PlantedBug {
  /** Returns the mutation for the state machine of a newly started server. */
  mutate?(sid: number): PeerMutation;
  /** Patches production code for one run, and returns a function that undoes the patch. */
  patch?(): () => void;
  readonly wrapDisk?: VirtualMemberOptions["wrapDisk"];
  /** The settings of the mode that the servers ignore. */
  readonly ignoredSettings?: RegExp;
  /** A checker that is turned off, because it would always fail before the one that the bug is meant for. */
  readonly hiddenFrom?: string;
  readonly movesSessions?: boolean;
  /** The mode that it needs; default: plain. */
  readonly mode?: ModeName;
}

export interface EnsembleRun {
  readonly seed: number;
  readonly shape: ShapeName;
  readonly mode: ModeName;
  /** The first violation that a checker found, if any. */
  readonly violation: Violation | undefined;
  /** A hash of all events in the run. The same options always give the same hash. */
  readonly hash: string;
  readonly simulatedMs: number;
  readonly events: number;
  readonly acknowledged: number;
  readonly committed: number;
  /** The number of epochs that a leader started. */
  readonly epochs: number;
  readonly faults: ReadonlyMap<string, number>;
  /** The number of learner syncs, by method. */
  readonly syncs: ReadonlyMap<string, number>;
  /** The number of membership changes, by kind. */
  readonly changes: ReadonlyMap<string, number>;
  /** Counts of the events that are specific to the run's mode. */
  readonly modeCounts: ReadonlyMap<string, number>;
}

const CLIENTS = 3;
const SESSION_TIMEOUT_MS = 4000;
const FAULTS_MS = 20_000;
const FAULT_PAUSE_MS = 700;
const STEP_MS = 250;
const LOG_ROOMS: readonly LogRoom[] = ["at once", "after a purge", "never", "never"];

/**
 * Runs production servers and clients through a period of faults and a period of recovery. All randomness comes from
 * the seed, so the same options produce the same run.
 */
export async function runEnsemble(options: EnsembleRunOptions): Promise<EnsembleRun> {
  const run = new Run(options);
  const unhooks = [
    hookPeers({
      created: (peer) => run.peerCreated(peer),
      stepped: () => options.bug === undefined && run.stepped(),
      hasPlantedBug: options.bug !== undefined,
    }),
    run.walks.hook(),
    options.bug?.patch?.() ?? (() => {}),
  ];
  try {
    return await run.toEnd();
  } finally {
    for (const unhook of unhooks) unhook();
  }
}

class Run {
  readonly #options: EnsembleRunOptions;
  readonly #clock = new VirtualClock();
  readonly #trace: Trace;
  readonly #world: World;
  readonly #network: VirtualNetwork;
  readonly #members: readonly VirtualMember[];
  readonly #clients: WorkloadClient[];
  readonly #idle: WorkloadClient;
  readonly #operator: WorkloadClient;
  readonly #memberOperator: MemberOperator | undefined;
  readonly #shape: Shape;
  readonly #nemesis: Nemesis;
  readonly #mode: Mode;
  readonly #hasTinyLinks: boolean;
  readonly #features: readonly Feature[];
  readonly #modeFaults: ModeFaults;
  readonly #modeClients: ModeClients;
  readonly #modeCounts = new ModeCounts();
  readonly walks: SlowWalks;

  constructor(options: EnsembleRunOptions) {
    const { seed, write, bug } = options;
    this.#options = options;
    this.walks = walksOf(seed);
    const clock = this.#clock;
    const nowMs = (): number => clock.now().elapsedMs;
    const { mode, shape } = planOf(options);
    this.#mode = mode;
    const membership = membershipTextOf(shape);
    const servers = [...shape.voters, ...shape.observers, ...shape.spares];
    this.#trace = write === undefined ? new Trace(nowMs) : new Trace(nowMs, write);
    // Most planted bugs are meant for another checker, and Apache's servers make no promises.
    const hasLeases = (bug === undefined || mode.name === "congested") && options.isForeign !== true;
    const testsLeases = options.testsLeases ?? (hasLeases && mode.name === "plain" && seed % 2 === 0);
    // The bursts of these workloads would close such links in the periods that must be free of faults.
    const hasBursts =
      mode.name === "congested" || mode.name === "overload" || options.hasMemoryLimit === true;
    this.#hasTinyLinks = seed % 3 === 0 && bug === undefined && !hasBursts;
    const checkers = [
      ...allCheckers(),
      ...modeCheckers(mode),
      ...(hasLeases ? [new Locks((client, sid) => this.#reaches(client, sid))] : []),
      ...(this.#checksMoves ? [new Transparency()] : []),
    ].filter(({ name }) => name !== bug?.hiddenFrom && (options.checks?.(name) ?? true));
    checkers.push(this.#modeCounts);
    const world = new World({ membership, checkers, trace: this.#trace, nowMs });
    const network = new VirtualNetwork({ clock, rng: createPrng(seed * 3 + 1), tap: world });
    this.#world = world;
    this.#network = network;
    this.#members = servers.map((sid) => {
      const wrapped = bug?.wrapDisk === undefined ? {} : { wrapDisk: bug.wrapDisk };
      const ended = (member: VirtualMember): void => this.#nemesis.restartLater(member);
      const config = shape.spares.includes(sid) ? undefined : zooCfgOf(sid, membership, shape);
      const mayBeNonMember = shape.operator === "members";
      const process = {
        flags: modeFlags(mode),
        counterMax: mode.counterMax,
        hasIoThread: mode.hasIoThread,
        bufferBytesMax: options.hasMemoryLimit ? undefined : mode.bufferBytesMax,
        linkBufferBytes: this.#hasTinyLinks ? TINY_BUFFER_BYTES : undefined,
        adjust: options.hasPreferences ? randomPreference : testsLeases ? randomTiming : undefined,
      };
      const machine = { clock, network, world, walks: this.walks, ended, ...process, ...wrapped };
      return new VirtualMember({ sid, config, mayBeNonMember, seed, ...machine });
    });
    if (bug === undefined && seed % 4 === 1) this.#shortenLogRoom();
    // If members change, all clients but one start with the initial voters and discover the others later.
    const isFollowing = shape.operator === "members";
    const begun = isFollowing ? shape.voters : servers;
    this.#clients = Array.from({ length: CLIENTS }, (_, i) =>
      i === 0 ? this.#client("c1", servers) : this.#client(`c${i + 1}`, begun, isFollowing),
    );
    this.#idle = this.#client("i1", servers);
    this.#operator = this.#client("o1", servers);
    if (shape.operator === "members") {
      const logEvent = (text: string): void => this.#trace.logEvent("OPERATOR", text);
      this.#memberOperator = new MemberOperator({ members: this.#members, shape, logEvent });
    }
    this.#shape = shape;
    const names = this.#clients.map(({ name }) => name);
    const ofMoves = this.#movesSessions ? [new BrokenConnections(this.#context(), names)] : [];
    const ofLeases = testsLeases ? [new ShortSessions(this.#context())] : [];
    this.#features = [...featuresOf(mode.name, this.#context()), ...ofMoves, ...ofLeases];
    this.#nemesis = new Nemesis({
      features: this.#features,
      rng: createPrng(seed * 3 + 2),
      clock,
      network,
      members: this.#members,
      clients: this.#clients,
      trace: this.#trace,
      pauseMs: FAULT_PAUSE_MS,
    });
    this.#modeClients = new ModeClients({
      rng: createPrng(seed * 7 + 4),
      clock,
      mode,
      isolatedHost: () => this.#modeFaults.isolatedHost,
      create: (name, host) => this.#client(name, host === undefined ? begun : [Number(host.slice(1))]),
    });
    this.#modeFaults = new ModeFaults({
      rng: createPrng(seed * 7 + 6),
      clock,
      network,
      hosts: this.#members.map(({ host }) => host),
      clients: [...this.#clients, this.#idle].map(({ name }) => name),
      trace: this.#trace,
      mode,
    });
  }

  /** Lets the members choose at random between logging a DIFF and saving a snapshot in its place. */
  #shortenLogRoom(): void {
    const rng = createPrng(this.#options.seed * 17 + 3);
    for (const member of this.#members) member.logRoom = () => LOG_ROOMS[rng.below(LOG_ROOMS.length)]!;
  }

  get #movesSessions(): boolean {
    return this.#options.movesSessions === true || this.#options.bug?.movesSessions === true;
  }

  /** A restore and a read-only server both show states that are not in the committed history. */
  get #checksMoves(): boolean {
    return this.#movesSessions && this.#mode.name !== "restore" && !this.#mode.hasReadOnly;
  }

  #context(): FeatureContext {
    return {
      rng: createPrng(this.#options.seed * 13 + 8),
      clock: this.#clock,
      network: this.#network,
      partitionActions: this.#options.partitionActions ?? PARTITION_ACTIONS,
      createClient: (name, sid) => this.#client(name, [sid]),
      world: this.#world,
      shape: this.#shape,
      members: this.#members,
      operator: this.#operator,
      logEvent: (who, text) => this.#trace.logEvent(who, text),
      count: (what) => this.#modeCounts.count(what),
      restartLater: (member) => this.#nemesis.restartLater(member),
      advanceUntil: (ms, isDone) => this.#advanceUntil(ms, isDone),
    };
  }

  stepped(): void {
    this.#world.checkLeases(this.#members);
  }

  /** Whether the client would see this server close its connection. */
  #reaches(client: string, sid: number): boolean {
    const { host, isOn, isPaused } = this.#members.find((each) => each.sid === sid)!;
    if (this.#features.some((feature) => feature.hidesClose?.(client))) return false;
    return isOn && !isPaused && !this.#network.path(host, client).isCut;
  }

  peerCreated(peer: Peer): PeerMutation | undefined {
    const member = this.#members.find(({ sid }) => sid === peer.sid);
    if (member !== undefined) member.peer = peer;
    const { bug, isForeign = false } = this.#options;
    const mutations = [
      isForeign ? foreignLearners() : undefined,
      ...[...this.#features, bug].map((each) => each?.mutate?.(peer.sid)),
    ].filter((mutation) => mutation !== undefined);
    return mutations.length > 1 ? several(...mutations.map((mutation) => () => mutation)) : mutations[0];
  }

  async toEnd(): Promise<EnsembleRun> {
    for (const member of this.#members) if (member.isWanted) member.start();
    await this.#underFaults();
    if (this.#world.violation === undefined) await this.#afterFaults();
    const { history, violation } = this.#world;
    if (this.#mode.name === "overload") countOverload(this.#members, this.#modeCounts.counts);
    for (const member of this.#members) member.kill();
    for (const client of [...this.#clients, this.#idle, this.#operator]) client.kill();
    return {
      seed: this.#options.seed,
      shape: this.#shape.name,
      mode: this.#mode.name,
      violation,
      hash: this.#trace.hash,
      simulatedMs: this.#clock.now().elapsedMs,
      events: this.#trace.events,
      acknowledged: this.#clients.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      committed: history.committed.length,
      epochs: history.epochs,
      faults: new Map([...this.#nemesis.counts, ...this.#modeFaults.counts]),
      syncs: this.#world.syncs,
      changes: this.#memberOperator?.counts ?? new Map(),
      modeCounts: this.#modeCounts.counts,
    };
  }

  /** Injects faults. The safety checkers must pass throughout. */
  async #underFaults(): Promise<void> {
    const preparing = this.#clients[0]!.prepare();
    let isPrepared = false;
    void preparing.then(() => {
      isPrepared = true;
    });
    const isReady = await this.#advanceUntil(
      RECOVERY_MS,
      () => isPrepared || this.#world.history.committed.length > 4,
    );
    if (!isReady) return void this.#world.fail("liveness", "a new ensemble does not begin to serve");
    void preparing.then(() => {
      for (const client of this.#clients) void client.run();
      void this.#idle.idle();
      void this.#operate();
      if (this.#mode.name === "sasl") this.#tryWrongPassword();
    });
    this.#nemesis.start();
    this.#modeFaults.start();
    this.#modeClients.start();
    await this.#advance(this.#options.faultsMs ?? FAULTS_MS);
  }

  #tryWrongPassword(): void {
    const client = this.#client(CLIENT_WITH_WRONG_PASSWORD, this.#shape.voters);
    void client.run();
    this.#clock.after(SESSION_TIMEOUT_MS, () => client.kill());
  }

  async #operate(): Promise<void> {
    const servers = this.#members.map(({ sid }) => sid);
    switch (this.#shape.operator) {
      case "none":
        return;
      case "roles":
        return await this.#operator.repeat(4000, (client, rng) => changeRole(client, servers, rng));
      case "quorums":
        return await this.#operator.repeat(4000, (client, rng) => changeQuorums(client, rng));
      case "members":
        return await this.#operator.repeat(800, (client, rng) => this.#memberOperator!.step(client, rng));
    }
  }

  async #afterFaults(): Promise<void> {
    this.#trace.logEvent("FAULT", "no more faults");
    this.#modeFaults.stop();
    this.#modeClients.stop();
    for (const feature of this.#features) feature.stop?.();
    this.#nemesis.stop();
    await new RecoveryPhase({
      ...this.#context(),
      mode: this.#mode,
      modeCounts: this.#modeCounts,
      features: this.#features,
      clients: this.#clients,
      idle: this.#idle,
      memberOperator: this.#memberOperator,
      isForeign: this.#options.isForeign ?? false,
      hasMemoryLimit: this.#options.hasMemoryLimit ?? false,
      hasTinyLinks: this.#hasTinyLinks,
      hasPreferences: this.#options.hasPreferences ?? false,
      probeOf: (sid) => this.#client(`p${sid}`, [sid]),
    }).check();
  }

  #client(name: string, servers: readonly number[], followsEnsemble = false): WorkloadClient {
    const login =
      name === CLIENT_WITH_WRONG_PASSWORD ? { ...CLIENT_LOGIN, password: "mistyped" } : CLIENT_LOGIN;
    return new WorkloadClient({
      sasl: this.#mode.name === "sasl" ? login : undefined,
      name,
      servers,
      followsEnsemble,
      seed: this.#options.seed * 1024 + name.charCodeAt(0) * 16 + Number(name.slice(1)),
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      thinkMs: THINK_MS,
      takesReadOnly: takesReadOnly(this.#mode, name),
      movesSession: this.#movesSessions,
      preferred: this.#options.hasPreferences
        ? [servers[Number(name.slice(1)) % servers.length]!]
        : undefined,
      actions: [
        ...(this.#checksMoves ? moveActions(this.#world) : []),
        ...modeActions(this.#mode),
        ...(this.#options.hasMemoryLimit && name === "c1" ? [fillMemory, fillMemory] : []),
        ...(this.#options.actions?.(name) ?? []),
      ],
      clock: this.#clock,
      network: this.#network,
      world: this.#world,
    });
  }

  async #advance(ms: number): Promise<void> {
    await this.#advanceUntil(ms, () => false);
  }

  /** Advances time until `isDone` holds. Returns false after `ms`, or if a checker fails. */
  async #advanceUntil(ms: number, isDone: () => boolean): Promise<boolean> {
    for (let left = ms; left > 0 && this.#world.violation === undefined; left -= STEP_MS) {
      if (isDone()) return true;
      await this.#clock.advance(Math.min(left, STEP_MS));
    }
    return isDone();
  }
}
