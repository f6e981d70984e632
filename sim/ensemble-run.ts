import { createPrng } from "../src/base/prng.ts";
import type { Session } from "../src/client/types.ts";
import type { Peer } from "../src/core/zab/peer.ts";
import { loadDataRepair, loadQuorumSecurity } from "../src/server/ensemble/optional-parts.ts";
import { several } from "./bugs/several.ts";
import { allCheckers } from "./checkers/all-checkers.ts";
import { type Act, WorkloadClient } from "./ensemble-workload.ts";
import type { Feature, Stage } from "./features/feature.ts";
import { featuresOf } from "./features/features-of.ts";
import { CLIENT_LOGIN, CLIENT_WITH_WRONG_PASSWORD } from "./features/sasl.ts";
import { foreignLearners } from "./foreign-learners.ts";
import { type Mode, type ModeName, modeFlags } from "./modes/mode.ts";
import { modeActs, takesReadOnly } from "./modes/mode-acts.ts";
import { modeCheckers } from "./modes/mode-checkers.ts";
import { ModeCounts } from "./modes/mode-counts.ts";
import { ModeFaults } from "./modes/mode-faults.ts";
import { Visitors } from "./modes/visitors.ts";
import { Nemesis } from "./nemesis.ts";
import { hookPeers, type PeerMutation } from "./peer-hooks.ts";
import { planOf } from "./run-plan.ts";
import { MemberOperator } from "./shapes/member-operator.ts";
import { changeQuorums, changeRole } from "./shapes/operators.ts";
import { membershipTextOf, type Shape, type ShapeName } from "./shapes/shape.ts";
import { TICK_MS, zooCfgOf } from "./shapes/zoo-cfg.ts";
import { type SlowWalks, walksOf } from "./slow-walks.ts";
import { Trace, type Write } from "./trace.ts";
import { show } from "./txn-history.ts";
import { VirtualClock } from "./virtual-clock.ts";
import { VirtualMember, type VirtualMemberOptions } from "./virtual-member.ts";
import { VirtualNetwork } from "./virtual-network.ts";
import { type Alarm, World } from "./world.ts";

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
  /** Gives every server a `dataLogDir` apart from its `dataDir`. */
  readonly hasLogDirectory?: boolean;
  /** Selects the checkers to run; all by default. */
  readonly checks?: (name: string) => boolean;
  /** Returns further actions for the client of this name. */
  readonly acts?: (client: string) => readonly Act[];
  /** Where a readable trace goes. */
  readonly write?: Write;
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
  /** The mode that it needs; default: plain. */
  readonly mode?: ModeName;
}

export interface EnsembleRun {
  readonly seed: number;
  readonly shape: ShapeName;
  readonly mode: ModeName;
  /** The first violation that a checker found, if any. */
  readonly alarm: Alarm | undefined;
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
const THINK_MS = 120;
const SLOW_THINK_MS = 2000;
const FAULTS_MS = 20_000;
const FAULT_PAUSE_MS = 700;
/**
 * Every server must serve again within this time after the last fault. It covers the session, election and sync
 * timeouts.
 */
const RECOVERY_MS = 30_000;
/** The number of acknowledged writes that proves that a server is serving. */
const PROBE_WRITES = 3;
/**
 * For this long before its deadline, a probe that lacks writes does nothing else. A slow probe performs so few random
 * actions that they may include too few valid writes.
 */
const PROBE_WRITING_MS = (PROBE_WRITES + 1) * SLOW_THINK_MS;
const SYNC_LIMIT_MS = TICK_MS * 5;
/** How long the ensemble must stay stable after it has recovered. */
const CALM_MS = 9_000;
const STEP_MS = 250;
/**
 * The shortest epoch for which connections must stay stable. With shorter epochs, a learner can fall a whole epoch
 * behind and must reconnect.
 */
const STEADY_EPOCH_TXNS = 20;
/** The time allowed after the faults for detecting broken connections. Then none may break for STEADY_MS. */
const UNSTEADY_MS = 4_000;
const STEADY_MS = 3_000;

/**
 * Runs production servers and clients through a period of faults and a period of recovery. All randomness comes from
 * the seed, so the same options produce the same run.
 */
export async function runEnsemble(options: EnsembleRunOptions): Promise<EnsembleRun> {
  await Promise.all([loadDataRepair(), loadQuorumSecurity()]);
  const run = new Run(options);
  const unhooks = [
    hookPeers({ created: (peer) => run.peerCreated(peer) }),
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
  readonly #features: readonly Feature[];
  readonly #modeFaults: ModeFaults;
  readonly #visitors: Visitors;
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
    const checkers = [...allCheckers(), ...modeCheckers(mode)].filter(
      ({ name }) => options.checks?.(name) ?? true,
    );
    checkers.push(this.#modeCounts);
    const world = new World({ membership, checkers, trace: this.#trace, nowMs });
    const network = new VirtualNetwork({ clock, rng: createPrng(seed * 3 + 1), tap: world });
    this.#world = world;
    this.#network = network;
    this.#members = servers.map((sid) => {
      const wrapped = bug?.wrapDisk === undefined ? {} : { wrapDisk: bug.wrapDisk };
      const ended = (member: VirtualMember): void => this.#nemesis.restartLater(member);
      const config = shape.spares.includes(sid) ? undefined : zooCfgOf(sid, membership, shape);
      const mayBeStranger = shape.operator === "members";
      const process = { flags: modeFlags(mode), counterMax: mode.counterMax };
      const machine = { clock, network, world, walks: this.walks, ended, ...process, ...wrapped };
      return new VirtualMember({ sid, config, mayBeStranger, seed, ...machine });
    });
    // If members change, all clients but one start with the initial voters and discover the others later.
    const isFollowing = shape.operator === "members";
    const begun = isFollowing ? shape.voters : servers;
    this.#clients = Array.from({ length: CLIENTS }, (_, i) =>
      i === 0 ? this.#client("c1", servers) : this.#client(`c${i + 1}`, begun, isFollowing),
    );
    this.#idle = this.#client("i1", servers);
    this.#operator = this.#client("o1", servers);
    if (shape.operator === "members") {
      const say = (text: string): void => this.#trace.say("OPERATOR", text);
      this.#memberOperator = new MemberOperator({ members: this.#members, shape, say });
    }
    this.#shape = shape;
    this.#features = featuresOf(mode.name, this.#stage());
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
    this.#visitors = new Visitors({
      rng: createPrng(seed * 7 + 4),
      clock,
      mode,
      aside: () => this.#modeFaults.aside,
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

  #stage(): Stage {
    return {
      rng: createPrng(this.#options.seed * 13 + 8),
      clock: this.#clock,
      world: this.#world,
      shape: this.#shape,
      members: this.#members,
      operator: this.#operator,
      say: (who, text) => this.#trace.say(who, text),
      count: (what) => this.#modeCounts.count(what),
      restartLater: (member) => this.#nemesis.restartLater(member),
      advanceUntil: (ms, isDone) => this.#advanceUntil(ms, isDone),
    };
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
    if (this.#world.alarm === undefined) await this.#afterFaults();
    const { history, alarm } = this.#world;
    for (const member of this.#members) member.kill();
    for (const client of [...this.#clients, this.#idle, this.#operator]) client.kill();
    return {
      seed: this.#options.seed,
      shape: this.#shape.name,
      mode: this.#mode.name,
      alarm,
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
    if (!isReady) return void this.#world.ring("liveness", "a new ensemble does not begin to serve");
    void preparing.then(() => {
      for (const client of this.#clients) void client.run();
      void this.#idle.idle();
      void this.#operate();
      if (this.#mode.name === "sasl") this.#tryWrongPassword();
    });
    this.#nemesis.start();
    this.#modeFaults.start();
    this.#visitors.start();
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

  /** Waits for the operator to finish its pending changes. Returns false if it does not finish in time. */
  async #settleMembership(): Promise<boolean> {
    const operator = this.#memberOperator;
    operator?.finish();
    const wait = (): Promise<boolean> => this.#advanceUntil(RECOVERY_MS, () => operator?.isDone ?? true);
    let isDone = await wait();
    if (!isDone && this.#world.alarm === undefined && operator?.restoreQuorum()) isDone = await wait();
    this.#operator.stop();
    return isDone;
  }

  /** The servers that are currently members. */
  get #present(): readonly VirtualMember[] {
    const { lines } = this.#world.rule;
    return this.#members.filter(({ sid }) => lines.has(sid));
  }

  /** Checks that service resumes and that every server has every acknowledged write. */
  async #afterFaults(): Promise<void> {
    this.#trace.say("FAULT", "no more faults");
    this.#modeFaults.stop();
    this.#visitors.stop();
    this.#nemesis.stop();
    this.#slowDown(this.#clients);
    // Kill one client to check that its session expires.
    const gone = this.#clients.at(-1)!;
    gone.kill();
    for (const feature of this.#features) {
      // A process that is killed in the instant of its start would still go on to lock its directory.
      await this.#advance(1);
      await feature.finish();
    }
    if (!(await this.#settleMembership())) {
      return void this.#world.ring("liveness", "what the operator has begun does not come to an end");
    }
    const probes = this.#present.map(({ sid }) => this.#client(`p${sid}`, [sid]));
    this.#clients.push(...probes);
    this.#slowDown(probes);
    for (const probe of probes) void probe.run();
    const isReconfigured = this.#shape.operator !== "none";
    const isSlow = this.#mode.counterMax !== undefined;
    const limitMs = RECOVERY_MS + (isSlow ? PROBE_WRITES * SLOW_THINK_MS : 0);
    const isServed = (): boolean =>
      [...probes, ...(isReconfigured ? [this.#operator] : [])].every(
        (client) => client.acknowledged >= PROBE_WRITES || client.isEnded,
      );
    await this.#advanceUntil(limitMs - PROBE_WRITING_MS, isServed);
    for (const probe of probes) probe.writeUntil(PROBE_WRITES);
    if (!(await this.#advanceUntil(PROBE_WRITING_MS, isServed))) {
      const without = probes
        .filter(({ acknowledged }) => acknowledged < PROBE_WRITES)
        .map(({ name }) => name.slice(1));
      return void this.#world.ring(
        "liveness",
        `no service at ${without.map((sid) => `s${sid}`)} after the faults`,
      );
    }
    const { history } = this.#world;
    // A reconfig whose reply was lost may still be in progress and change the leader.
    if (isReconfigured) await this.#advance(SYNC_LIMIT_MS * 2);
    const leaderships = this.#modeCounts.leaderships;
    if ((this.#mode.counterMax ?? 0) >= STEADY_EPOCH_TXNS) await this.#workInPeace();
    // The clients send only pings, for longer than the session timeout.
    for (const client of this.#clients) client.stop();
    this.#world.see({ kind: "calm", sessions: this.#livingSessions() });
    await this.#advance(CALM_MS);
    const { session } = gone.client;
    const isSettled = await this.#advanceUntil(
      RECOVERY_MS,
      () =>
        this.#clients.every((client) => client.isEnded || client === gone) &&
        (session === undefined || !this.#isKnown(session)) &&
        this.#present.every(
          ({ database }) => database && history.resolve(database.lastProcessedZxid) === history.tip,
        ),
    );
    if (this.#world.alarm !== undefined) return;
    if (this.#modeCounts.leaderships !== leaderships)
      this.#world.ring("liveness", "the leader changed although nothing was wrong");
    this.#world.see({ kind: "rest", sessions: this.#knownSessions(gone) });
    if (!isSettled) this.#world.ring("liveness", this.#unsettled(session));
    for (const { sid, database, metrics } of this.#present) {
      this.#world.see({ kind: "settled", server: sid, database: database! });
      this.#world.see({ kind: "measured", server: sid, values: metrics });
    }
  }

  /** With very short epochs, slows the clients down so that a restarted server can join between two rollovers. */
  #slowDown(clients: readonly WorkloadClient[]): void {
    if (this.#mode.counterMax !== undefined) for (const client of clients) client.thinkMs = SLOW_THINK_MS;
  }

  /** Runs the clients at full speed through epoch rollovers, without faults. */
  async #workInPeace(): Promise<void> {
    for (const client of this.#clients) client.thinkMs = THINK_MS;
    await this.#advance(UNSTEADY_MS);
    const connected = [...this.#clients, this.#idle].filter(
      ({ client, isGone }) => client.state === "connected" && !isGone,
    );
    this.#world.see({ kind: "steady", clients: connected.map(({ name }) => name) });
    await this.#advance(STEADY_MS);
  }

  #isKnown({ id }: Session): boolean {
    return (
      this.#world.expected.sessions.has(id.key) || this.#members.some((member) => member.knowsSession(id))
    );
  }

  #knownSessions(gone: WorkloadClient): string[] {
    return [...this.#clients, this.#idle, this.#operator].flatMap((each) =>
      each === gone || each.client.session === undefined ? [] : [each.client.session.id.key],
    );
  }

  #livingSessions(): string[] {
    return [...this.#clients, this.#idle].flatMap(({ client, isGone }) =>
      client.state === "connected" && !isGone && client.session !== undefined ? [client.session.id.key] : [],
    );
  }

  #unsettled(session: Session | undefined): string {
    const where = this.#present.map(
      ({ host, database }) => `${host} ${database && show(database.lastProcessedZxid)}`,
    );
    const old = session !== undefined && this.#isKnown(session);
    return `not at rest: decided ${show(this.#world.history.tip)}, ${where.join(", ")}${old ? ", a session does not expire" : ""}`;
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
      acts: [...modeActs(this.#mode), ...(this.#options.acts?.(name) ?? [])],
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
    for (let left = ms; left > 0 && this.#world.alarm === undefined; left -= STEP_MS) {
      if (isDone()) return true;
      await this.#clock.advance(Math.min(left, STEP_MS));
    }
    return isDone();
  }
}
