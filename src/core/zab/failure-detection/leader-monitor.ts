import { claimsToLead } from "../../election/notification.ts";
import { containsAllQuorums, type QuorumView, votersOf } from "../../quorum/quorum-view.ts";
import { Leader } from "../leader/leader.ts";
import { Learner } from "../learner/learner.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Role } from "../role.ts";
import { encodeStatus, type StatusMessage, statusIn } from "./status-message.ts";

/** The detection time is measured as this many checks, so that a pause of this process does not count. */
const CHECKS = 6;
/** A report is repeated at each of the first checks, and then twice per detection time. */
const EAGER_REPORTS = 4;
/** For this long after a leader has shown that it is starved, it gets this many detection times. */
const STARVED_MS = 10_000;
const STARVED_PATIENCE = 4;
/** On a slow network, a leader gets at least this many round trips. */
const ROUND_TRIPS = 3;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Detects a leader that has fallen silent without closing its links (decision 48). A learner that does not hear its
 * leader keeps following it, and reports that to the other members. A member leaves its leader only when a quorum of
 * voters has made such a report, which corresponds to the pre-vote of Raft.
 */
export class LeaderMonitor {
  readonly #context: PeerContext;
  readonly #leave: (reason: string, silentSid: number) => void;
  /** The role in which this member serves, or null if it does not. */
  #role: Role | null = null;
  /** That role, if this member follows a leader that the other voters could replace. */
  #learner: Learner | undefined;
  #view: QuorumView | undefined;
  #servingSinceMs = 0;
  #checkedAtMs = 0;
  /** The consecutive checks that found no sign of the leader, and when the last sign before them came. */
  #missed = 0;
  #heardAtMs = 0;
  #isReporting = false;
  /** When each voter last reported the leader as silent. A report counts for one detection time. */
  readonly #reports = new Map<number, number>();
  #countAtMs = NEVER;
  /** The leader that this member has left, and until when its claim to lead is ignored. */
  #deposed: { readonly sid: number; readonly untilMs: number } | undefined;
  /** The number of consecutive leaders that fell silent as soon as they served. */
  #earlyFailures = 0;

  /** @param leave ends the current role */
  constructor(context: PeerContext, leave: (reason: string, silentSid: number) => void) {
    this.#context = context;
    this.#leave = leave;
  }

  /** `leaderChange.detectionTime`, or Infinity if `syncLimit` alone detects a silent leader. */
  get detectionTimeMs(): number {
    const { ensemble, syncLimitMs } = this.#context;
    const { detectionTimeMs } = ensemble;
    return detectionTimeMs > 0 && detectionTimeMs < syncLimitMs ? detectionTimeMs : NEVER;
  }

  get nextDeadline(): number {
    const probes = this.#role instanceof Learner ? this.#role.probes : undefined;
    return Math.min(this.#countAtMs, this.#checkAtMs, probes?.nextDeadline ?? NEVER);
  }

  get #checkAtMs(): number {
    if (this.#learner === undefined) return NEVER;
    return Math.max(this.#checkedAtMs, this.#learner.heardAtMs) + Math.ceil(this.detectionTimeMs / CHECKS);
  }

  /** Follows the member's role and configuration. Call it after each input. */
  observe(current: Role | null): void {
    const { nowMs, view } = this.#context;
    const role = current?.isServing ? current : null;
    if (role === this.#role && view === this.#view) return;
    if (role !== this.#role) {
      this.#servingSinceMs = this.#checkedAtMs = nowMs;
      this.#missed = 0;
      this.#isReporting = false;
      this.#reports.clear();
      this.#countAtMs = NEVER;
    }
    this.#role = role;
    this.#view = view;
    const others = new Set([...votersOf(view)].filter((sid) => sid !== role?.leaderSid));
    this.#learner = role instanceof Learner && containsAllQuorums(view, others) ? role : undefined;
  }

  /** The reports are counted first and only here, so this member's own is sent before the election replaces it. */
  tick(current: Role | null): void {
    this.observe(current);
    const { nowMs } = this.#context;
    const role = this.#role;
    if (role === null || (nowMs >= this.#countAtMs && this.#leaveIfAgreed(role))) return;
    if (role instanceof Learner && role.probes.takeQuery())
      this.#send([role.masterSid], this.#about(role, "lagging"));
    if (nowMs >= this.#checkAtMs) this.#check(this.#learner!);
  }

  #check(learner: Learner): void {
    const { nowMs, peerOutbox, sid, view } = this.#context;
    const isLate = nowMs - this.#checkAtMs > this.detectionTimeMs / CHECKS;
    this.#checkedAtMs = nowMs;
    if (learner.heardAtMs !== this.#heardAtMs) {
      this.#heardAtMs = learner.heardAtMs;
      this.#missed = 0;
      // The host would repeat the last report on a new link, however old it is.
      if (this.#isReporting) peerOutbox.forgetNotifications();
      this.#isReporting = false;
    }
    if (!learner.probes.isWaiting) learner.probes.send(() => {});
    // Whatever has delayed this process may have delayed the leader too.
    if (isLate) return;
    const networkMs = ROUND_TRIPS * this.#context.roundTrips.typicalMs;
    const patience = Math.max(this.#patienceWith(learner), Math.ceil(networkMs / this.detectionTimeMs));
    const overdue = ++this.#missed - CHECKS * patience;
    if (overdue < 0 || this.#leaveMaster(learner)) return;
    if (overdue >= EAGER_REPORTS && overdue % (CHECKS / 2) !== 0) return;
    if (!this.#isReporting) {
      const silence = `leader ${learner.leaderSid} has been silent for ${Math.round(nowMs - learner.heardAtMs)} ms`;
      this.#context.notice("warn", `${silence}: asking the other members whether they hear it`);
    }
    this.#isReporting = true;
    const members = new Set([...votersOf(view), ...view.committed.servers.map(({ id }) => id)]);
    members.delete(sid);
    this.#send(members, this.#about(learner, "silent"));
    this.#reported(sid);
  }

  /**
   * An observer needs no agreement to change its master. That closes all its connections, so it waits until the silence
   * has begun to cost connections anyway. Their clients can then come back before they give up their sessions.
   */
  #leaveMaster({ masterSid, leaderSid, heardAtMs }: Learner): boolean {
    if (masterSid === leaderSid || this.#context.server!.leaseEndedAtMs <= heardAtMs) return false;
    this.#leave(`observer master ${masterSid} does not confirm the sessions of this server`, masterSid);
    return true;
  }

  /** How many detection times the leader gets. */
  #patienceWith(learner: Learner): number {
    // A single step of a starved leader can take seconds, and an election among starved servers is no faster.
    if (learner.heardAtMs - learner.starvedAtMs < STARVED_MS) return STARVED_PATIENCE;
    // If the start of a term overloads every leader, quick elections would never let one finish it.
    return 2 ** (this.#isEarly(learner) ? this.#earlyFailures : 0);
  }

  #isEarly({ heardAtMs }: Learner): boolean {
    return heardAtMs - this.#servingSinceMs < this.detectionTimeMs;
  }

  /**
   * Returns whether a notification is dealt with here, and not by the election. Besides status messages, that is the
   * vote of a leader that has returned and not yet counted the reports. Rejoining it would close all connections.
   */
  takes(from: number, payload: Uint8Array, current: Role | null): boolean {
    const message = statusIn(payload);
    if (message !== undefined) this.#received(from, message, current);
    const isDeposed = this.#deposed?.sid === from && this.#context.nowMs < this.#deposed.untilMs;
    return message !== undefined || (isDeposed && claimsToLead(payload));
  }

  #received(from: number, message: StatusMessage, current: Role | null): void {
    const { currentEpoch, mayVote } = this.#context;
    const { kind, leaderSid, epoch } = message;
    const role = this.#role;
    const isOwnLeader = role?.leaderSid === leaderSid && epoch === currentEpoch;
    if (isOwnLeader && (kind === "silent" || kind === "leaderless")) this.#reported(from);
    if (kind === "silent") {
      const hasLeft = current?.leaderSid !== leaderSid || currentEpoch > epoch;
      // A reply would replace this member's own report, if that has not been sent yet.
      if (!this.#isReporting || !isOwnLeader)
        this.#send([from], { ...message, kind: hasLeft && mayVote ? "leaderless" : "noted" });
    } else if (kind === "lagging") {
      const token = confirmedProbeOf(role, from);
      this.#send([from], {
        ...message,
        kind: token === undefined ? "noted" : "confirmed",
        token: token ?? 0,
      });
    } else if (kind === "confirmed" && role instanceof Learner && from === role.masterSid) {
      role.probes.confirmedUpTo(message.token);
    }
  }

  #reported(sid: number): void {
    const { nowMs, view } = this.#context;
    if (!votersOf(view).has(sid) || this.detectionTimeMs === NEVER) return;
    this.#reports.set(sid, nowMs);
    this.#countAtMs = nowMs;
  }

  /**
   * A report still counts if its sender has heard the leader again since. All members therefore reach the same
   * decision, and none leaves alone when the leader returns at that moment.
   */
  #leaveIfAgreed(role: Role): boolean {
    const { nowMs, view } = this.#context;
    const newestMs = this.#countAtMs;
    this.#countAtMs = NEVER;
    for (const [sid, atMs] of this.#reports)
      if (newestMs - atMs > this.detectionTimeMs) this.#reports.delete(sid);
    const voters = [...this.#reports.keys()].sort((a, b) => a - b);
    if (!containsAllQuorums(view, new Set(voters))) return false;
    if (role instanceof Learner) this.#earlyFailures = this.#isEarly(role) ? this.#earlyFailures + 1 : 0;
    this.#deposed = { sid: role.leaderSid, untilMs: nowMs + this.detectionTimeMs };
    const limit = `leaderChange.detectionTime (${this.detectionTimeMs} ms)`;
    this.#leave(
      `servers ${voters.join(", ")} have not heard from leader ${role.leaderSid} within ${limit}`,
      role.leaderSid,
    );
    return true;
  }

  #about({ leaderSid }: Role, kind: StatusMessage["kind"]): StatusMessage {
    return { kind, leaderSid, epoch: this.#context.currentEpoch, token: 0 };
  }

  #send(members: Iterable<number>, message: StatusMessage): void {
    const payload = encodeStatus(this.#context.sid, message);
    this.#context.peerOutbox.notify([...members].map((to) => ({ to, payload })));
  }
}

/** The token of the last probe that this server, as a leader or an observer master, has confirmed to a learner. */
function confirmedProbeOf(role: Role | null, sid: number): number | undefined {
  const served =
    role instanceof Leader ? role.learners : role instanceof Learner ? role.observers : undefined;
  return [...(served?.values() ?? [])].findLast((each) => each.sid === sid)?.confirmedProbe;
}
