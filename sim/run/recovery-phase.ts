import type { Session } from "../../src/client/types.ts";
import type { Feature, FeatureContext } from "../features/feature.ts";
import { restartLeaderFor } from "../foreign-learners.ts";
import type { Mode } from "../modes/mode.ts";
import type { ModeCounts } from "../modes/mode-counts.ts";
import { show } from "../observe/txn-history.ts";
import type { MemberOperator } from "../shapes/member-operator.ts";
import { TICK_MS } from "../shapes/zoo-cfg.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { hostOf } from "../world.ts";
import type { WorkloadClient } from "./ensemble-workload.ts";
import { MajorityPhase } from "./majority-phase.ts";

/** The longest pause between two actions of a client. */
export const THINK_MS = 120;
const SLOW_THINK_MS = 2000;
/**
 * Every server must serve again within this time after the last fault. It covers the session, election and sync
 * timeouts.
 */
export const RECOVERY_MS = 30_000;
/** The number of acknowledged writes that proves that a server is serving. */
const PROBE_WRITES = 3;
/**
 * For this long before its deadline, a probe that lacks writes does nothing else. A slow probe performs so few random
 * actions that they may include too few valid writes.
 */
const PROBE_WRITING_MS = (PROBE_WRITES + 1) * SLOW_THINK_MS;
const SYNC_LIMIT_MS = TICK_MS * 5;
/** How long the ensemble must stay stable after it has recovered. */
const FAULT_FREE_MS = 9_000;
/**
 * The shortest epoch for which connections must stay stable. With shorter epochs, a learner can fall a whole epoch
 * behind and must reconnect.
 */
const STEADY_EPOCH_TXNS = 20;
/** The time allowed after the faults for detecting broken connections. Then none may break for STEADY_MS. */
const UNSTEADY_MS = 4_000;
const STEADY_MS = 3_000;

/** A run whose faults have ended. */
export interface HealedRun extends FeatureContext {
  readonly mode: Mode;
  readonly modeCounts: ModeCounts;
  readonly features: readonly Feature[];
  /** The working clients. The probes are added to them. */
  readonly clients: WorkloadClient[];
  readonly idle: WorkloadClient;
  readonly memberOperator: MemberOperator | undefined;
  readonly isForeign: boolean;
  readonly hasMemoryLimit: boolean;
  readonly hasTinyLinks: boolean;
  readonly hasPreferences: boolean;
  /** Creates a client that knows only this server. */
  probeOf(sid: number): WorkloadClient;
}

/** The part of a run after the faults, in which the ensemble must recover and become idle. */
export class RecoveryPhase {
  readonly #run: HealedRun;

  constructor(run: HealedRun) {
    this.#run = run;
  }

  /** Waits for the operator to finish its pending changes. Returns false if it does not finish in time. */
  async #settleMembership(): Promise<boolean> {
    const operator = this.#run.memberOperator;
    operator?.finish();
    const wait = (): Promise<boolean> => this.#run.advanceUntil(RECOVERY_MS, () => operator?.isDone ?? true);
    let isDone = await wait();
    if (!isDone && this.#run.world.violation === undefined && operator?.restoreQuorum())
      isDone = await wait();
    this.#run.operator.stop();
    return isDone;
  }

  /** Whether elections occur without a fault. A leader of Apache learners must step down whenever an epoch is used up. */
  get #electsAtRollover(): boolean {
    return this.#run.isForeign && this.#run.mode.counterMax !== undefined;
  }

  /** The servers that are currently members. */
  get #present(): readonly VirtualMember[] {
    const { lines } = this.#run.world.rule;
    return this.#run.members.filter(({ sid }) => lines.has(sid));
  }

  /** Checks that service resumes and that every server has every acknowledged write. */
  async check(): Promise<void> {
    this.#slowDown(this.#run.clients);
    // Kill one client to check that its session expires.
    const gone = this.#run.clients.at(-1)!;
    gone.kill();
    for (const feature of this.#run.features) {
      // A process that is killed just as it starts would still lock its directory afterwards.
      await this.#advance(1);
      await feature.finish();
    }
    if (!(await this.#settleMembership())) {
      return void this.#run.world.fail("liveness", "what the operator has begun does not come to an end");
    }
    if ((await this.#probe()) && (await this.#checkMajority())) await this.#quiesce(gone);
  }

  async #checkMajority(): Promise<boolean> {
    const { clients, mode, shape } = this.#run;
    // Its two voters need each other once the oracle has withdrawn.
    if (mode.name === "oracle") return true;
    // A reconfig whose reply was lost may still be in progress, and change the leader and the quorums.
    if (shape.operator !== "none") await this.#advance(SYNC_LIMIT_MS * 2);
    return new MajorityPhase({
      ...this.#run,
      present: this.#present,
      probeAt: (sid) => clients.find(({ name }) => name === `p${sid}`)!,
      limitMs: RECOVERY_MS,
    }).check();
  }

  /** Returns whether every member acknowledges the writes of a client that knows no other server. */
  async #probe(): Promise<boolean> {
    const probes = this.#present.map(({ sid }) => this.#run.probeOf(sid));
    this.#run.clients.push(...probes);
    this.#slowDown(probes);
    for (const probe of probes) void probe.run();
    const isReconfigured = this.#run.shape.operator !== "none";
    const isSlow = this.#run.mode.counterMax !== undefined;
    const limitMs = RECOVERY_MS + (isSlow ? PROBE_WRITES * SLOW_THINK_MS : 0);
    const isServed = (): boolean =>
      [...probes, ...(isReconfigured ? [this.#run.operator] : [])].every(
        (client) => client.acknowledged >= PROBE_WRITES || client.isEnded,
      );
    await this.#run.advanceUntil(limitMs - PROBE_WRITING_MS, isServed);
    for (const probe of probes) probe.writeUntil(PROBE_WRITES);
    if (await this.#run.advanceUntil(PROBE_WRITING_MS, isServed)) return true;
    const unserved = (): number[] =>
      probes
        .filter(({ acknowledged }) => acknowledged < PROBE_WRITES)
        .map(({ name }) => Number(name.slice(1)));
    const isRestarted = this.#run.isForeign && restartLeaderFor(unserved(), this.#run);
    if (isRestarted && (await this.#run.advanceUntil(limitMs, isServed))) return true;
    this.#run.world.fail("liveness", `no service at ${unserved().map(hostOf)} after the faults`);
    return false;
  }

  /** Stops the clients, waits for the session of the killed one to expire, and shows the final state to the checkers. */
  async #quiesce(gone: WorkloadClient): Promise<void> {
    const { history } = this.#run.world;
    // The last change of leader may be followed by a transfer to a preferred one.
    if (this.#run.hasPreferences) await this.#advance(SYNC_LIMIT_MS * 2);
    const leaderships = this.#run.modeCounts.leaderships;
    // The bursts that fill the memory use up an epoch before the slower learners have entered it.
    if (
      (this.#run.mode.counterMax ?? 0) >= STEADY_EPOCH_TXNS &&
      !this.#run.hasMemoryLimit &&
      !this.#electsAtRollover
    )
      await this.#runWithoutFaults();
    // The clients send only pings, for longer than the session timeout.
    for (const client of this.#run.clients) client.stop();
    this.#run.world.see({ kind: "faultsEnded", sessions: this.#liveSessions() });
    await this.#advance(FAULT_FREE_MS);
    const { session } = gone.client;
    const isSettled = await this.#run.advanceUntil(
      RECOVERY_MS,
      () =>
        this.#run.clients.every((client) => client.isEnded || client === gone) &&
        (session === undefined || !this.#isKnown(session)) &&
        this.#present.every(
          ({ database }) => database && history.resolve(database.lastProcessedZxid) === history.tip,
        ),
    );
    if (this.#run.world.violation !== undefined) return;
    if (this.#run.modeCounts.leaderships !== leaderships && !this.#electsAtRollover)
      this.#run.world.fail("liveness", "the leader changed although nothing was wrong");
    this.#run.world.see({ kind: "quiescent", sessions: this.#knownSessions(gone) });
    if (!isSettled) this.#run.world.fail("liveness", this.#unsettled(session));
    for (const { sid, database, metrics } of this.#present) {
      this.#run.world.see({ kind: "settled", server: sid, database: database! });
      this.#run.world.see({ kind: "measured", server: sid, values: metrics });
    }
  }

  /** With very short epochs, slows the clients down so that a restarted server can join between two rollovers. */
  #slowDown(clients: readonly WorkloadClient[]): void {
    if (this.#run.mode.counterMax !== undefined) for (const client of clients) client.thinkMs = SLOW_THINK_MS;
  }

  /** Runs the clients at full speed through epoch rollovers, without faults. */
  async #runWithoutFaults(): Promise<void> {
    for (const client of this.#run.clients) client.thinkMs = THINK_MS;
    await this.#advance(UNSTEADY_MS);
    const connected = [...this.#run.clients, this.#run.idle].filter(
      ({ client, isGone }) => client.state === "connected" && !isGone,
    );
    this.#run.world.see({ kind: "steady", clients: connected.map(({ name }) => name) });
    await this.#advance(STEADY_MS);
  }

  #isKnown({ id }: Session): boolean {
    return (
      this.#run.world.expected.sessions.has(id.key) ||
      this.#run.members.some((member) => member.knowsSession(id))
    );
  }

  #knownSessions(gone: WorkloadClient): string[] {
    return [...this.#run.clients, this.#run.idle, this.#run.operator].flatMap((each) =>
      each === gone || each.client.session === undefined ? [] : [each.client.session.id.key],
    );
  }

  #liveSessions(): string[] {
    return [...this.#run.clients, this.#run.idle].flatMap(({ client, isGone }) =>
      client.state === "connected" && !isGone && client.session !== undefined ? [client.session.id.key] : [],
    );
  }

  #unsettled(session: Session | undefined): string {
    const where = this.#present.map(
      ({ host, database }) => `${host} ${database && show(database.lastProcessedZxid)}`,
    );
    const old = session !== undefined && this.#isKnown(session);
    return `not quiescent: decided ${show(this.#run.world.history.tip)}, ${where.join(", ")}${old ? ", a session does not expire" : ""}`;
  }

  async #advance(ms: number): Promise<void> {
    await this.#run.advanceUntil(ms, () => false);
  }
}
