import type { Endpoint } from "../../../base/ports.ts";
import { memberOf } from "../../quorum/membership.ts";
import { quorumSystemOf } from "../../quorum/quorum-system.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LinkId } from "../peer-io.ts";

/** Tries per address before the learner looks for another leader (quorum-protocol 1.9). */
const TRIES_MAX = 5;
/**
 * Short delays after the first refused connections. A newly elected leader is about to open its port, so these retries
 * come quickly and do not count towards {@link TRIES_MAX}.
 */
const EAGER_PAUSES_MS: readonly number[] = [5, 10, 20, 40];

/** An address of a server. */
interface Target extends Endpoint {
  readonly sid: number;
}

/**
 * Connects a `Learner` to its leader by dialling all of its addresses in parallel and keeping the first connection that
 * opens.
 *
 * An observer with `observerMasterPort` first tries the followers, one at a time in random order. It falls back to the
 * leader if none replies or there are none, as when the leader alone is a quorum (fault scenario F54).
 *
 * A *lane* is a list of addresses that are tried one at a time. Each address of the leader has a lane of its own. The
 * followers, which are called *masters* when they serve observers, share one lane.
 */
export class LeaderDial {
  readonly #context: PeerContext;
  readonly #leaderSid: number;
  readonly #masters: readonly Target[];
  readonly #leader: readonly Target[];
  #lanes: readonly DialLane[] = [];
  /** The attempts as they were when a link opened, in case it closes before the server has replied. */
  #suspended: { lanes: readonly DialLane[]; opened: DialLane; laneEndMs: number } | undefined;
  #isAtMasters = false;
  /** The deadline for the addresses that are currently being tried. */
  #laneEndMs = Number.POSITIVE_INFINITY;
  #giveUpAtMs = Number.POSITIVE_INFINITY;
  #triedSid = 0;
  #failure: string | undefined;

  constructor(context: PeerContext, leaderSid: number) {
    this.#context = context;
    this.#leaderSid = leaderSid;
    this.#leader = leaderOf(context, leaderSid);
    this.#masters = mastersOf(context, leaderSid);
  }

  get nextDeadline(): number {
    return Math.min(this.#laneEndMs, ...this.#lanes.map(({ retryAtMs }) => retryAtMs));
  }

  /** Why dialling was abandoned, or undefined if it has not been. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** The id of the server dialed last. Once connected, this is the server that the learner syncs from. */
  get triedSid(): number {
    return this.#triedSid;
  }

  start(): void {
    const { nowMs, tickMs, ensemble } = this.#context;
    const limitMs = ensemble.connectLimitTicks * tickMs;
    this.#failure = undefined;
    this.#giveUpAtMs = nowMs + limitMs;
    this.#isAtMasters = this.#masters.length > 0;
    // The followers may be about to join the leader and open their observer port, so they get half of the time before
    // the leader is tried.
    if (this.#isAtMasters) this.#try([this.#masters], this.#leader.length === 0 ? limitMs : limitMs / 2);
    else this.#tryLeader();
  }

  #tryLeader(): void {
    this.#isAtMasters = false;
    if (this.#leader.length === 0) this.#giveUp("it is not in any configuration that this server knows");
    else
      this.#try(
        this.#leader.map((target) => [target]),
        this.#giveUpAtMs - this.#context.nowMs,
      );
  }

  #try(lanes: readonly (readonly Target[])[], limitMs: number): void {
    this.#laneEndMs = this.#context.nowMs + limitMs;
    this.#lanes = lanes.map((targets) => new DialLane(this.#context, targets, limitMs));
    for (const lane of this.#lanes) this.#dialOn(lane);
  }

  #dialOn(lane: DialLane): void {
    lane.dial();
    this.#triedSid = lane.sid;
  }

  /** Handles an opened link and cancels the other attempts. Returns false if the link is not a current attempt. */
  opened(link: LinkId): boolean {
    const lane = this.#lanes.find((each) => each.link === link);
    if (lane === undefined) return false;
    this.#triedSid = lane.sid;
    this.#suspended = { lanes: this.#lanes, opened: lane, laneEndMs: this.#laneEndMs };
    // The link now belongs to the learner, so `stop` must not close it with the other attempts.
    lane.link = 0;
    this.stop();
    return true;
  }

  /**
   * Continues after the opened link has closed without a reply, which counts as a refused connection. That happens
   * behind a TCP proxy, which accepts a connection first, and closes it when it finds that the new leader does not
   * listen yet.
   */
  resume(reason: string): void {
    const { lanes, opened, laneEndMs } = this.#suspended!;
    const { nowMs } = this.#context;
    this.#lanes = lanes;
    this.#laneEndMs = laneEndMs;
    for (const lane of lanes) lane.resume();
    opened.failed(reason);
    if (nowMs >= laneEndMs || lanes.every(({ isExhausted }) => isExhausted)) this.#laneEnded();
  }

  failed(link: LinkId, reason: string): void {
    const lane = this.#lanes.find((each) => each.link === link);
    if (lane === undefined) return;
    lane.failed(reason);
    if (this.#lanes.every(({ isExhausted }) => isExhausted)) this.#laneEnded();
  }

  tick(): void {
    const { nowMs } = this.#context;
    if (nowMs >= this.#laneEndMs) this.#laneEnded();
    else for (const lane of this.#lanes) if (nowMs >= lane.retryAtMs) this.#dialOn(lane);
  }

  #laneEnded(): void {
    const reasons = new Set(this.#lanes.map(({ lastReason }) => lastReason || "no answer"));
    this.stop();
    if (this.#isAtMasters && this.#leader.length > 0) this.#tryLeader();
    else this.#giveUp([...reasons].join("; "));
  }

  #giveUp(reason: string): void {
    this.#failure = `cannot connect to leader ${this.#leaderSid}: ${reason}`;
  }

  /** Cancels all connection attempts. */
  stop(): void {
    for (const { link } of this.#lanes) if (link !== 0) this.#context.peerOutbox.close(link);
    this.#lanes = [];
    this.#laneEndMs = Number.POSITIVE_INFINITY;
  }
}

/** Tries a list of addresses in round-robin order, one at a time. */
class DialLane {
  readonly #context: PeerContext;
  readonly #targets: readonly Target[];
  /** The timeout per attempt, chosen so that an unresponsive address leaves time for the others. */
  readonly #timeoutMs: number;
  readonly #endMs: number;
  /** The link being dialed, or 0 if there is none. */
  link: LinkId = 0;
  /** The server id of the current or most recent attempt. */
  sid = 0;
  retryAtMs = Number.POSITIVE_INFINITY;
  lastReason = "";
  #tries = 0;
  #eagerTries = 0;
  #triedAtMs = 0;

  constructor(context: PeerContext, targets: readonly Target[], limitMs: number) {
    this.#context = context;
    this.#targets = targets;
    this.#timeoutMs = Math.ceil(limitMs / targets.length);
    this.#endMs = context.nowMs + limitMs;
  }

  get isExhausted(): boolean {
    return this.link === 0 && this.retryAtMs === Number.POSITIVE_INFINITY;
  }

  dial(): void {
    const { nowMs, peerOutbox } = this.#context;
    const { sid, host, port } = this.#targets[this.#tries++ % this.#targets.length]!;
    this.sid = sid;
    this.#triedAtMs = nowMs;
    this.retryAtMs = Number.POSITIVE_INFINITY;
    this.link = this.#context.nextLink();
    peerOutbox.dial({
      link: this.link,
      host,
      port,
      timeoutMs: Math.min(this.#timeoutMs, this.#endMs - nowMs),
    });
  }

  /** Schedules the attempt again that was cancelled when another lane's link opened. */
  resume(): void {
    if (this.link === 0) return;
    this.link = 0;
    this.#tries--;
    this.retryAtMs = this.#context.nowMs;
  }

  failed(reason: string): void {
    this.link = 0;
    this.lastReason = reason;
    const { nowMs, ensemble } = this.#context;
    const eagerPauseMs = EAGER_PAUSES_MS[this.#eagerTries];
    // Retry quickly only if the connection was refused quickly. A host that does not respond at all is not about to
    // open its port.
    const isRejected = nowMs - this.#triedAtMs < ensemble.connectRetryDelayMs;
    if (isRejected && eagerPauseMs !== undefined && eagerPauseMs < ensemble.connectRetryDelayMs) {
      this.#eagerTries++;
      this.#tries--;
      this.retryAtMs = nowMs + eagerPauseMs;
    } else if (this.#tries < TRIES_MAX * this.#targets.length) {
      this.retryAtMs = nowMs + ensemble.connectRetryDelayMs;
    }
  }
}

function leaderOf({ view: { committed, lastSeen } }: PeerContext, leaderSid: number): Target[] {
  const spec =
    memberOf(committed, leaderSid) ?? (lastSeen === null ? undefined : memberOf(lastSeen, leaderSid));
  return spec?.addresses.map(({ host, quorumPort }) => ({ sid: leaderSid, host, port: quorumPort })) ?? [];
}

/**
 * Returns the addresses of the followers that may serve this observer, shuffled. Empty if it must use the leader. A
 * server that this observer has just found silent is left out.
 */
function mastersOf(
  { view, ensemble, options, sid, learnerType, silentSid }: PeerContext,
  leaderSid: number,
): readonly Target[] {
  const port = ensemble.observerMasterPort;
  if (learnerType !== "observer" || port === 0) return [];
  const { committed } = view;
  const { voters } = quorumSystemOf(committed);
  const masters = committed.servers.filter(
    ({ id }) => voters.has(id) && ![sid, leaderSid, silentSid].includes(id),
  );
  return shuffled(masters, (bound) => options.rng.below(bound)).flatMap(({ id, addresses }) =>
    addresses.map(({ host }) => ({ sid: id, host, port })),
  );
}

function shuffled<T>(items: T[], below: (bound: number) => number): T[] {
  for (let at = items.length - 1; at > 0; at--) {
    const other = below(at + 1);
    [items[at], items[other]] = [items[other]!, items[at]!];
  }
  return items;
}
