import { scaleTimeout } from "../../../base/scale-timeout.ts";
import { stateIn } from "../../election/notification.ts";
import { containsAllQuorums, type QuorumView, votersOf } from "../../quorum/quorum-view.ts";
import { Leader } from "../leader/leader.ts";
import { Learner } from "../learner/learner.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LinkId } from "../peer-io.ts";
import type { Role } from "../role.ts";
import { ElectionLimit } from "./election-limit.ts";
import { CHANGE_STEPS } from "./flush-probe.ts";
import { isEstablishing } from "./join-monitor.ts";
import type { StatusMessage } from "./status-message.ts";
import type { StatusSender } from "./status-sender.ts";

/**
 * The detection time (`leaderChange.detectionTime`) is measured as this many checks, and not on the clock, so that a
 * pause of this process does not count as the leader's silence.
 */
const CHECKS = 6;
/** A report that the leader is silent is sent at this many checks in a row, and then twice per detection time. */
const EAGER_REPORTS = 4;
/**
 * For `STARVED_MS` after a leader was starved of processor time, it may be silent for `STARVED_PATIENCE` detection
 * times.
 */
const STARVED_MS = 10_000;
const STARVED_PATIENCE = 4;
/**
 * If a leader change took more ticks than this, the clients with the shortest timeouts would lose their sessions. When
 * it would take that long, a member that can keep its clients meanwhile, because its leases are extended
 * (`leases/lease-promises.ts`), makes no report and waits for `syncLimit`.
 */
const CHANGE_TICKS_MAX = 2;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Detects a leader that has fallen silent without closing its links (decision 48). `Roles` runs it while the member
 * serves, and `join-monitor.ts` covers the time before that. A learner that does not hear its leader keeps following
 * it, and reports that to the other members. A member leaves its leader only when a quorum of voters has made such a
 * report, so a minority that is cut off cannot depose a healthy leader. This corresponds to the pre-vote of Raft.
 * Reports only decide when an election begins, so a wrong one costs time but no data.
 *
 * This class also handles the other status messages (`status-message.ts`) of a member that serves: the queries about
 * probes (`leader-probes.ts`), and the promises by which followers keep their clients connected while their leader is
 * silent (`leases/lease-promises.ts`). docs/internals/leader-changes.md#a-silent-leader has all the rules.
 */
export class LeaderMonitor {
  /** Limits how often a silent leader is replaced early, because every election restarts all session timeouts. */
  readonly limit: ElectionLimit;
  readonly #context: PeerContext;
  readonly #sender: StatusSender;
  readonly #leave: (reason: string, silentSid: number) => void;
  /** The role in which this member serves, or null if it does not. */
  #role: Role | null = null;
  /** The same role, if it is a learner's and the voters are a quorum without the leader. Only then are checks made. */
  #learner: Learner | undefined;
  #view: QuorumView | undefined;
  #checkedAtMs = 0;
  /** How many checks in a row have found no sign of the leader, and the time of the last sign before them. */
  #missed = 0;
  #heardAtMs = 0;
  #isReporting = false;
  /** When each voter last reported the leader as silent. A report counts for one detection time. */
  readonly #reports = new Map<number, number>();
  /** When the reports must be counted again, because a report has arrived or a link has closed. */
  #countAtMs = NEVER;
  /** The leader that this member has left, and until when its claim to lead is ignored. */
  #deposed: { readonly sid: number; readonly untilMs: number } | undefined;

  /** @param leave ends the current role */
  constructor(
    context: PeerContext,
    sender: StatusSender,
    leave: (reason: string, silentSid: number) => void,
  ) {
    this.#context = context;
    this.#sender = sender;
    this.#leave = leave;
    this.limit = new ElectionLimit(context);
  }

  get nextDeadline(): number {
    const probes = this.#role instanceof Learner ? this.#role.probes : undefined;
    return Math.min(this.#countAtMs, this.#checkAtMs, probes?.nextDeadline ?? NEVER);
  }

  get #checkAtMs(): number {
    if (this.#learner === undefined) return NEVER;
    return (
      Math.max(this.#checkedAtMs, this.#learner.heardAtMs) + Math.ceil(this.#context.detectionTimeMs / CHECKS)
    );
  }

  /** Follows the member's role and configuration. Call it after each input. */
  observe(current: Role | null): void {
    const { nowMs, view } = this.#context;
    const role = current?.isServing ? current : null;
    if (role === this.#role && view === this.#view) return;
    if (role !== this.#role) {
      // Every voter that has made a report starts the limit, whatever has ended its role. An early election needs the
      // reports of a quorum, and two quorums share a voter, so that voter prevents the next early election.
      if (this.#isReporting) this.limit.deposed(this.#role!.leaderSid);
      if (role !== null) this.limit.serviceBegan();
      this.#checkedAtMs = nowMs;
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

  /**
   * Called before the role learns that a link has closed. A leader that returns from a pause may have missed the
   * reports about it. If a follower closes its link after it has been out of contact, the leader therefore counts that
   * as a report. Any other closed link may end the quorum for which the leader has stayed, so the reports are counted
   * again.
   */
  linkClosing(link: LinkId): void {
    const sid = this.#role instanceof Leader ? this.#role.silentFollowerOn(link) : undefined;
    if (sid !== undefined) this.#reported(sid);
    else if (this.#reports.size > 0) this.#countAtMs = this.#context.nowMs;
  }

  /**
   * Counts the reports, and then sends what is due. Reports are counted only here, before the check, and never in the
   * step that makes this member's own report. Leaving the leader in that step would begin an election, whose vote would
   * replace the report before it was sent to the others.
   */
  tick(current: Role | null): void {
    this.observe(current);
    const { nowMs } = this.#context;
    const role = this.#role;
    if (role === null || (nowMs >= this.#countAtMs && this.#leaveIfAgreed(role))) return;
    if (role instanceof Learner && role.probes.takeQuery())
      this.#sender.send([role.masterSid], this.#about(role, "lagging"));
    if (nowMs >= this.#checkAtMs) this.#check(this.#learner!);
  }

  /** Makes one check: probes the leader, counts its silence, and reports it to the other members if it is overdue. */
  #check(learner: Learner): void {
    const { nowMs, peerOutbox, sid, view } = this.#context;
    const isLate = nowMs - this.#checkAtMs > this.#context.detectionTimeMs / CHECKS;
    this.#checkedAtMs = nowMs;
    if (learner.heardAtMs !== this.#heardAtMs) {
      this.#heardAtMs = learner.heardAtMs;
      this.#missed = 0;
      // The leader is back, so the report is withdrawn. The host would otherwise repeat it on any new election link,
      // however old it is by then.
      if (this.#isReporting) peerOutbox.forgetNotifications();
      this.#isReporting = false;
    }
    if (!learner.probes.isWaiting) learner.probes.send(() => {});
    // A late check does not count, because whatever has delayed this process may have delayed the leader too.
    if (isLate) return;
    // A member that is stopping makes no report, because the next leader could not count on it for its quorum.
    if (this.#context.isStopping) return;
    const overdue = this.#countMissed(learner);
    if (overdue >= 0 && this.#leaveMaster(learner)) return;
    const isReportDue = !this.#isReporting || overdue < EAGER_REPORTS || overdue % (CHECKS / 2) === 0;
    if (overdue < 0 || !isReportDue) {
      this.#requestPromises(learner);
      return;
    }
    if (!this.#isReporting) {
      const silence = `leader ${learner.leaderSid} has been silent for ${Math.round(nowMs - learner.heardAtMs)} ms`;
      this.#context.notice("warn", `${silence}: asking the other members whether they hear it`);
    }
    this.#isReporting = true;
    // Nobody counts an observer's report. The observer sends it only to learn from the voters' replies whether they
    // have left the leader.
    const others = learner.state === "observing" ? [] : view.committed.servers.map(({ id }) => id);
    const members = new Set([...votersOf(view), ...others]);
    members.delete(sid);
    this.#sender.send(members, this.#about(learner, "silent"));
    this.#reported(sid);
  }

  /**
   * Asks the other voters for promises (`leases/lease-promises.ts`). A client's *lease* is the time for which it stays
   * connected without the leader's confirmation of its session. The leases leave room for one detection time of
   * silence, so they need an extension if the member waits longer for its leader.
   */
  #requestPromises(learner: Learner): void {
    const { nowMs, promises, sid, view } = this.#context;
    if (this.#missed < CHECKS || learner.state === "observing" || !learner.leaderAsksConsent) return;
    const voters = [...votersOf(view)].filter((each) => each !== sid && each !== learner.leaderSid);
    this.#sender.send(voters, {
      ...this.#about(learner, "extend"),
      token: nowMs | 0,
      timing: promises.timing,
    });
  }

  /**
   * Counts a check that has found no sign of the leader, and returns by how many checks the leader is overdue. The
   * result is negative while the leader must not be reported. Besides the detection time, the leader gets as long as it
   * would take to replace it, so a needless election at most doubles an outage.
   */
  #countMissed(learner: Learner): number {
    const { detectionTimeMs, flushProbe, nowMs, promises, roundTrips, tickMs } = this.#context;
    const checksFor = (stepMs: number): number =>
      Math.floor((CHECKS * CHANGE_STEPS * stepMs) / detectionTimeMs);
    const overdue = ++this.#missed - CHECKS * this.#patienceWith(learner) - checksFor(roundTrips.typicalMs);
    // An election does not wait for an observer's disk.
    if (learner.state === "observing") return overdue;
    const flushMs = flushProbe.durationMs(nowMs);
    const isTooSlow = CHANGE_STEPS * (flushMs + 2 * roundTrips.typicalMs) > CHANGE_TICKS_MAX * tickMs;
    const isLimited = !this.limit.allowsElection;
    if (isLimited && overdue === 0) {
      const reason = "another early election would delay the expiry of sessions again";
      this.#context.notice(
        "warn",
        `leader ${learner.leaderSid} is silent, and has until syncLimit: ${reason}`,
      );
    }
    // The leader also gets the time that the flushes of an election would take. It is not reported at all while the
    // limit forbids an early election, or if an election would be too slow and this member can keep its clients by
    // waiting.
    const diskChecks =
      isLimited || (isTooSlow && promises.extension.untilMs > nowMs) ? NEVER : checksFor(flushMs);
    // This member times its own disk from half a detection time before a report could be due.
    if (overdue >= -CHECKS / 2 && overdue < diskChecks) flushProbe.start(nowMs);
    return overdue - diskChecks;
  }

  /**
   * Leaves a silent observer master, and returns whether it has. An observer needs nobody's agreement for that. But the
   * change closes all its client connections, so it waits until the silence has ended a lease, and thus costs
   * connections anyway. The clients can then still come back before they give up their sessions.
   */
  #leaveMaster({ masterSid, leaderSid, heardAtMs }: Learner): boolean {
    if (masterSid === leaderSid || this.#context.server!.leases!.endedAtMs <= heardAtMs) return false;
    this.#leave(`observer master ${masterSid} does not confirm the sessions of this server`, masterSid);
    return true;
  }

  /** For how many detection times the leader may be silent before it is overdue. */
  #patienceWith(learner: Learner): number {
    // A single step of a starved leader can take seconds, and an election among starved servers is no faster.
    if (learner.heardAtMs - learner.starvedAtMs < scaleTimeout(STARVED_MS, this.#context.tickMs))
      return STARVED_PATIENCE;
    return 1;
  }

  /**
   * Whether a notification says that the leader which this member has just deposed still leads. Such a leader may
   * return from its pause during the election. Its claim is ignored, because rejoining the same leader would close all
   * client connections.
   */
  isStaleClaim(from: number, payload: Uint8Array): boolean {
    return (
      this.#deposed?.sid === from &&
      this.#context.nowMs < this.#deposed.untilMs &&
      stateIn(payload) === "leading"
    );
  }

  /** Handles a status message from server `from`, and replies if it is a report or a request. */
  received(from: number, message: StatusMessage, current: Role | null): void {
    const { currentEpoch, isStopping, mayVote, nowMs, promises } = this.#context;
    const { kind, leaderSid, epoch } = message;
    const role = this.#role;
    const isOwnLeader = role?.leaderSid === leaderSid && epoch === currentEpoch;
    // An observer does not count `silent`, only `leaderless`. Voters that cannot reach each other keep their leader
    // although each has reported it, so the observer waits until they have really left.
    if (isOwnLeader && kind === "silent" && role.state === "observing") this.#context.silentSid = leaderSid;
    else if (isOwnLeader && (kind === "silent" || kind === "leaderless")) this.#reported(from);
    if (kind === "silent") {
      const hasLeft = current?.leaderSid !== leaderSid || currentEpoch > epoch;
      // A member that reports the same leader does not reply. The host keeps only the newest unsent message for each
      // peer, so the reply could replace that report.
      if (!this.#isReporting || !isOwnLeader)
        this.#sender.send([from], {
          ...message,
          kind: hasLeft && mayVote && !isStopping ? "leaderless" : "noted",
        });
    } else if (kind === "lagging") {
      this.#sender.send([from], { ...message, ...progressOf(current, from) });
    } else if (kind === "confirmed" && role instanceof Learner && from === role.masterSid) {
      role.probes.confirmedUpTo(message.token);
    } else if (kind === "extend") {
      // A promise is granted only with equal settings, because it could otherwise end before the extension that rests
      // on it.
      const isGranted = isOwnLeader && this.#isMissingLeader && promises.agreesWith(message.timing);
      if (isGranted) promises.promise(from);
      this.#sender.send([from], { ...message, kind: isGranted ? "promised" : "noted" });
    } else if (kind === "promised" && isOwnLeader) {
      // The token has only the low 32 bits of the time at which this member sent its request.
      promises.granted(from, Math.floor(nowMs) - ((nowMs - message.token) >>> 0));
    }
  }

  /** Whether this member has not heard its leader for half a detection time. Only then does it grant `extend`. */
  get #isMissingLeader(): boolean {
    return this.#missed >= CHECKS / 2 && this.#learner?.heardAtMs === this.#heardAtMs;
  }

  /** Records that server `sid` has reported the leader as silent, and schedules a count. Only voters' reports count. */
  #reported(sid: number): void {
    const { nowMs, view } = this.#context;
    if (!votersOf(view).has(sid) || this.#context.detectionTimeMs === NEVER) return;
    this.#reports.set(sid, nowMs);
    this.#countAtMs = nowMs;
  }

  /**
   * Ends the role if a quorum of voters has reported its leader, and returns whether it has.
   *
   * A report still counts if its sender has heard the leader again since. All members therefore reach the same
   * decision, and none leaves alone when the leader returns at that moment. The leader itself stays while a quorum is
   * connected to it: voters that cannot reach each other have not counted each other's reports, and still follow.
   */
  #leaveIfAgreed(role: Role): boolean {
    const { nowMs, view } = this.#context;
    const newestMs = this.#countAtMs;
    this.#countAtMs = NEVER;
    for (const [sid, atMs] of this.#reports)
      if (newestMs - atMs > this.#context.detectionTimeMs) this.#reports.delete(sid);
    const voters = [...this.#reports.keys()].sort((a, b) => a - b);
    if (!containsAllQuorums(view, new Set(voters))) return false;
    if (role instanceof Leader && role.isQuorumConnected) return false;
    if (role instanceof Learner) this.limit.deposed(role.leaderSid);
    this.#deposed = { sid: role.leaderSid, untilMs: nowMs + this.#context.detectionTimeMs };
    const limit = `leaderChange.detectionTime (${this.#context.detectionTimeMs} ms)`;
    this.#leave(
      `servers ${voters.join(", ")} have not heard from leader ${role.leaderSid} within ${limit}`,
      role.leaderSid,
    );
    return true;
  }

  #about({ leaderSid }: Role, kind: StatusMessage["kind"]): StatusMessage {
    return { kind, leaderSid, epoch: this.#context.currentEpoch, token: 0 };
  }
}

/** The reply to a `lagging` query of server `sid`. */
function progressOf(role: Role | null, sid: number): Pick<StatusMessage, "kind" | "token"> {
  const token = confirmedProbeOf(role, sid);
  if (token !== undefined) return { kind: "confirmed", token };
  return { kind: isEstablishing(role) ? "establishing" : "noted", token: 0 };
}

/** The token of the last probe that this server, as a leader or an observer master, has confirmed to a learner. */
function confirmedProbeOf(role: Role | null, sid: number): number | undefined {
  const served =
    role instanceof Leader ? role.learners : role instanceof Learner ? role.observers : undefined;
  return [...(served?.values() ?? [])].findLast((each) => each.sid === sid)?.confirmedProbe;
}
