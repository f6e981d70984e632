import { invariant } from "../../base/invariant.ts";
import { balance } from "./balance.ts";
import { ANSWER_TIMEOUT_MS, type Assignment, type Notice, type WorkerStatus } from "./layout.ts";
import { Quarantine } from "./quarantine.ts";
import { type Life, Restarts } from "./restarts.ts";

/** How many of the youngest admitted workers must be alive before another is admitted. */
const WITNESSES = 3;
/** Newcomers stop waiting for a silent worker once another has this many times its partitions. */
const OVERLOAD_FACTOR = 1.5;

/** A worker as its znodes describe it. */
export interface Member {
  readonly id: string;
  readonly status: WorkerStatus;
  /** Workers with equal lists have the same object. */
  readonly accepted: ReadonlySet<string>;
  readonly assignment: Assignment;
}

/** What only the current planner knows about a worker. */
interface Timing extends Life {
  probedAtMs: number;
  /** Doubles with each late answer, or a slow worker would gain and lose the same partitions for ever. */
  answerTimeoutMs: number;
  /** An answer before this time resets the timeout, or old outages would slow down every later handover. */
  promptUntilMs: number;
  /** Whether its answer is overdue. It then keeps the partitions that it has confirmed, and gets no more. */
  isSilent: boolean;
  probationMs: number | undefined;
  readonly quarantine: Quarantine;
}

/** A member whose next assignment is being drawn up. */
interface Draft extends Omit<Member, "assignment"> {
  readonly timing: Timing;
  readonly notices: Notice[];
  partitions: readonly string[];
  probe: number;
  offered: number;
}

export interface Decision {
  /** The assignment of each member, in their order. */
  readonly assignments: readonly Assignment[];
  /** When to decide again even if nothing changes. */
  readonly againAtMs: number;
}

const isAdmitted = ({ status }: Draft): boolean => status.answered > 0;
const owesAnswer = ({ probe, status }: Draft): boolean => probe > status.answered;
const isOnProbation = ({ timing }: Draft): boolean => timing.probationMs !== undefined;
const probationEndMs = (timing: Timing): number => timing.joinedAtMs + (timing.probationMs ?? 0);
const answerDueMs = (timing: Timing): number => timing.probedAtMs + timing.answerTimeoutMs;
const isAboutToAnswer = (draft: Draft, nowMs: number): boolean =>
  owesAnswer(draft) && nowMs < answerDueMs(draft.timing);
const readyNewcomers = (drafts: readonly Draft[], nowMs: number): Draft[] =>
  drafts.filter(({ probe, timing }) => probe === 0 && nowMs >= probationEndMs(timing));
const largestLoad = (drafts: readonly Draft[]): number =>
  Math.max(0, ...drafts.map(({ partitions }) => partitions.length));

/** Returns a test of whether any of the workers lists a partition. */
function listedBy(drafts: readonly Draft[]): (partition: string) => boolean {
  const lists = [...new Set(drafts.map(({ accepted }) => accepted))];
  return (partition) => lists.some((list) => list.has(partition));
}

/**
 * Decides the assignments, without I/O.
 *
 * A killed worker stays a member until its session expires. One that crashes every second would thus collect a share
 * with each start, and leave the healthy workers almost nothing. So a newcomer is admitted only after the youngest
 * workers, and then the newcomer itself, have answered a probe. The exception is a newcomer that replaces a leaver,
 * or a deployment beside one dead worker would pile all partitions on the last old one.
 */
export class Plan {
  readonly #timings = new Map<string, Timing>();
  readonly #restarts = new Restarts();
  /** The newcomers for which the youngest workers have been probed. */
  #candidates: ReadonlySet<string> = new Set();

  /** @param members oldest first */
  decide(members: readonly Member[], nowMs: number): Decision {
    this.#noteDepartures(members, nowMs);
    const knownSilent = new Set([...this.#timings.values()].filter(({ isSilent }) => isSilent));
    const drafts = members.map((member) => this.#draftOf(member, nowMs));
    const leavers = drafts.filter(({ status }) => status.isLeaving);
    const staying = drafts.filter(({ status }) => !status.isLeaving);
    const silent = staying.filter(({ timing }) => timing.isSilent);
    // Workers often die together. Offering a partition to one after another would take a timeout for each.
    if (silent.some(({ timing, offered }) => offered > 0 && !knownSilent.has(timing)))
      for (const draft of staying.filter(isAdmitted)) raiseProbe(draft, nowMs);
    distribute(staying, silent, reserveForNewcomers(leavers, staying, nowMs), nowMs);
    // Workers that have left before their replacements joined.
    if (silent.length > 0 && largestLoad(staying) > OVERLOAD_FACTOR * largestLoad(silent) + 1)
      for (const draft of readyNewcomers(staying, nowMs)) raiseProbe(draft, nowMs);
    this.#admit(staying, nowMs);
    if (leavers.length > 0) handOver(leavers, staying, nowMs);
    addNotices(staying, silent);
    const times = staying.flatMap((draft) => [
      (owesAnswer(draft) ? answerDueMs : probationEndMs)(draft.timing),
      draft.timing.quarantine.untilMs,
    ]);
    return {
      assignments: drafts.map(({ partitions, probe, offered, timing, notices }) => ({
        partitions,
        probe,
        offered: offered || undefined,
        probationMs: timing.probationMs,
        quarantineMs: timing.quarantine.lengthMs,
        notices,
      })),
      againAtMs: Math.min(...times.filter((atMs) => atMs > nowMs)),
    };
  }

  /** Gives each open probe its full time again. */
  extendProbes(nowMs: number): void {
    for (const timing of this.#timings.values()) timing.probedAtMs = nowMs;
  }

  #noteDepartures(members: readonly Member[], nowMs: number): void {
    const present = new Set(members.map(({ id }) => id));
    for (const [id, timing] of this.#timings) {
      if (present.has(id)) continue;
      this.#timings.delete(id);
      if (Number.isFinite(timing.joinedAtMs)) this.#restarts.left(timing, nowMs);
    }
  }

  #draftOf({ id, status, accepted, assignment }: Member, nowMs: number): Draft {
    const { failedRounds = 0 } = status;
    let timing = this.#timings.get(id);
    if (timing === undefined) {
      const name = status.isNamed ? status.identifier : status.host;
      let { probationMs } = assignment;
      if (probationMs !== undefined) this.#restarts.adopt(name, probationMs, nowMs);
      else if (assignment.probe === 0) probationMs = this.#restarts.probationMs(name, nowMs);
      // A worker that an earlier planner has admitted may be old, so its departure must not count as a restart.
      const isEstablished = probationMs === undefined && assignment.probe > 0;
      timing = {
        name,
        isNamed: status.isNamed,
        joinedAtMs: isEstablished ? Number.NEGATIVE_INFINITY : nowMs,
        isLeaving: false,
        probedAtMs: nowMs,
        answerTimeoutMs: ANSWER_TIMEOUT_MS,
        promptUntilMs: nowMs,
        isSilent: false,
        probationMs,
        quarantine: new Quarantine(failedRounds, assignment.quarantineMs, nowMs),
      };
      this.#timings.set(id, timing);
    }
    timing.isLeaving = status.isLeaving === true;
    timing.quarantine.update(failedRounds, nowMs);
    const { partitions, offered = 0 } = assignment;
    const probe = Math.max(assignment.probe, status.answered);
    const draft: Draft = { id, status, accepted, timing, notices: [], partitions, probe, offered };
    if (isOnProbation(draft) && isAdmitted(draft) && nowMs >= probationEndMs(timing)) {
      timing.probationMs = undefined;
      this.#restarts.forget(timing.name);
    }
    if (timing.isSilent && !owesAnswer(draft)) timing.answerTimeoutMs *= 2;
    if (nowMs < timing.promptUntilMs && !owesAnswer(draft)) timing.answerTimeoutMs = ANSWER_TIMEOUT_MS;
    const wasReported = assignment.notices.some(({ problem }) => problem === "unresponsive");
    timing.isSilent = isAdmitted(draft) && owesAnswer(draft) && (wasReported || nowMs >= answerDueMs(timing));
    return draft;
  }

  #admit(drafts: readonly Draft[], nowMs: number): void {
    const probe = (draft: Draft): void => raiseProbe(draft, nowMs);
    const newcomers = (): Draft[] => drafts.filter((draft) => draft.probe === 0);
    if (newcomers().length === 0) return;
    // Any owner is better than none, so a newcomer that alone can handle a partition does not wait.
    const assigned = new Set(drafts.flatMap(({ partitions }) => partitions));
    const lists = [...new Set(newcomers().map(({ accepted }) => accepted))];
    const needed = lists.filter((list) => [...list].some((partition) => !assigned.has(partition)));
    const admitted = drafts.filter((draft) => isAdmitted(draft) && !isOnProbation(draft));
    for (const draft of newcomers())
      if (admitted.length === 0 || needed.includes(draft.accepted)) probe(draft);
    if (admitted.some(owesAnswer)) return;
    for (const draft of newcomers()) if (this.#candidates.has(draft.id)) probe(draft);
    const ready = readyNewcomers(drafts, nowMs);
    this.#candidates = new Set(ready.map(({ id }) => id));
    if (ready.length > 0) for (const witness of admitted.slice(-WITNESSES)) probe(witness);
  }
}

function raiseProbe(draft: Draft, nowMs: number): void {
  if (owesAnswer(draft)) return;
  draft.probe++;
  draft.offered = 0;
  draft.timing.probedAtMs = nowMs;
  draft.timing.promptUntilMs = nowMs + ANSWER_TIMEOUT_MS;
}

/** The partitions that a worker had when it last answered. */
function confirmedOf(draft: Draft): readonly string[] {
  return owesAnswer(draft) && draft.offered > 0
    ? draft.partitions.slice(0, -draft.offered)
    : draft.partitions;
}

/**
 * Admits the newcomers at once if a worker is leaving. Returns the partitions that stay with the leavers until the
 * newcomers have answered, so that they move only once.
 */
function reserveForNewcomers(leavers: readonly Draft[], staying: readonly Draft[], nowMs: number): string[] {
  const leaving = leavers.flatMap(({ partitions }) => partitions);
  if (leaving.length === 0) return [];
  for (const draft of readyNewcomers(staying, nowMs)) raiseProbe(draft, nowMs);
  const isAwaited = listedBy(staying.filter((draft) => !isAdmitted(draft) && isAboutToAnswer(draft, nowMs)));
  const assigned = new Set(staying.flatMap(({ partitions }) => partitions));
  return leaving.filter((partition) => isAwaited(partition) && !assigned.has(partition));
}

/** Returns the partitions that each worker may keep. A broken one loses those for which another may do better. */
function quarantineBroken(drafts: readonly Draft[], nowMs: number): (readonly string[])[] {
  const hasAlternative = listedBy(
    drafts.filter(
      (draft) =>
        !isOnProbation(draft) &&
        !draft.timing.quarantine.isBroken(nowMs) &&
        draft.timing.quarantine.canTakeOver(draft.partitions.length === 0, nowMs),
    ),
  );
  return drafts.map(({ partitions, timing: { quarantine } }) => {
    if (!quarantine.isBroken(nowMs) || !partitions.some(hasAlternative)) return partitions;
    quarantine.begin(nowMs);
    return partitions.filter((partition) => !hasAlternative(partition));
  });
}

/** Balances the responsive workers. Each gain comes with a probe, because its receiver may have been killed. */
function distribute(
  drafts: readonly Draft[],
  silent: readonly Draft[],
  reserved: readonly string[],
  nowMs: number,
): void {
  const responsive = drafts.filter((draft) => isAdmitted(draft) && !draft.timing.isSilent);
  // A sole worker that is merely slow would be interrupted for nobody's benefit.
  if (silent.length === drafts.length) return;
  for (const draft of silent) {
    draft.partitions = confirmedOf(draft);
    draft.offered = 0;
  }
  // A worker on probation gains only what no other can handle, or one added partition would earn it a full share.
  // It keeps what it has, or the first worker to recover from a fleet's restart loop would take every partition.
  const isListed = listedBy(responsive.filter((draft) => !isOnProbation(draft)));
  const acceptedOnProbation = ({ accepted, partitions }: Draft): Set<string> =>
    new Set([...accepted].filter((partition) => !isListed(partition)).concat(partitions));
  const kept = quarantineBroken(responsive, nowMs);
  const shares = balance(
    responsive.map((draft, at) => ({
      partitions: kept[at]!,
      accepted: isOnProbation(draft) ? acceptedOnProbation(draft) : draft.accepted,
      limit: draft.timing.quarantine.limit(nowMs),
    })),
    silent.flatMap(({ partitions }) => partitions).concat(reserved),
  );
  const all = shares.flat();
  invariant(new Set(all).size === all.length, "a partition is assigned to two workers");
  for (const [at, draft] of responsive.entries()) {
    const confirmed = new Set(confirmedOf(draft));
    draft.partitions = shares[at]!;
    const gains = draft.partitions.filter((partition) => !confirmed.has(partition)).length;
    if (gains > 0) raiseProbe(draft, nowMs);
    if (owesAnswer(draft)) draft.offered = gains;
  }
}

/** A leaver keeps each partition until a successor has confirmed it, or no possible successor is about to answer. */
function handOver(leavers: readonly Draft[], staying: readonly Draft[], nowMs: number): void {
  const confirmed = new Set(staying.flatMap(confirmedOf));
  const isAwaited = listedBy(staying.filter((draft) => isAboutToAnswer(draft, nowMs)));
  for (const leaver of leavers)
    leaver.partitions = leaver.partitions.filter(
      (partition) => !confirmed.has(partition) && isAwaited(partition),
    );
}

function addNotices(drafts: readonly Draft[], silent: readonly Draft[]): void {
  const identifiers = new Set<string>();
  for (const draft of drafts) {
    const { status, accepted, notices } = draft;
    const add = (problem: Notice["problem"], text: string): void =>
      void notices.push({ problem, message: `worker ${status.identifier} ${text}` });
    if (status.isNamed && identifiers.has(status.identifier))
      add(
        "same-identifier",
        "has the identifier of another worker, or of a killed one whose session has not expired",
      );
    identifiers.add(status.identifier);
    const oldest = drafts[0]!.accepted;
    if (accepted !== oldest)
      add(
        "different-partitions",
        `lists other partitions than the oldest worker (${accepted.size} and ${oldest.size}); each partition runs on a worker that lists it`,
      );
    if (isOnProbation(draft))
      add(
        "restart-loop",
        "keeps restarting, so it must stay up for longer before it takes partitions from others",
      );
    if (draft.timing.isSilent)
      add("unresponsive", "does not respond, and keeps its partitions until its session ends");
    else if (draft.probe === 0 && silent[0] !== undefined)
      add(
        "unresponsive",
        `gets no partitions until worker ${silent[0].status.identifier} responds or its session ends`,
      );
  }
}
