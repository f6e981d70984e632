import { balance } from "./balance.ts";
import type { Assignment, Notice, WorkerStatus } from "./layout.ts";
import { Restarts } from "./restarts.ts";

/** How many of the youngest admitted workers must be alive before another is admitted. */
const WITNESSES = 3;
/** A worker that leaves a probe unanswered for this long keeps its partitions, but gets no more. */
const ANSWER_TIMEOUT_MS = 2000;

/** A worker as its znodes describe it. */
export interface Member {
  readonly id: string;
  readonly status: WorkerStatus;
  /** Workers with equal lists have the same object. */
  readonly accepted: ReadonlySet<string>;
  readonly assignment: Assignment;
}

/** What only the current planner knows about a worker. */
interface Timing {
  /** Recognises its restarts. */
  readonly name: string;
  readonly joinedAtMs: number;
  probedAtMs: number;
  probationEndMs: number | undefined;
}

/** A member whose next assignment is being drawn up. */
interface Draft extends Omit<Member, "assignment"> {
  readonly timing: Timing;
  readonly notices: Notice[];
  partitions: readonly string[];
  probe: number;
}

export interface Decision {
  /** The assignment of each member, in their order. */
  readonly assignments: readonly Assignment[];
  /** When to decide again even if nothing changes. */
  readonly againAtMs: number;
}

const isAdmitted = ({ status }: Draft): boolean => status.answered > 0;
const owesAnswer = ({ probe, status }: Draft): boolean => probe > status.answered;

/**
 * Decides the assignments, without I/O.
 *
 * A killed worker stays a member until its session expires. One that crashes every second would thus collect a share
 * with each start, and leave the healthy workers almost nothing. So a newcomer is admitted only after the youngest
 * workers, and then the newcomer itself, have answered a probe.
 */
export class Plan {
  readonly #timings = new Map<string, Timing>();
  readonly #restarts = new Restarts();
  /** The newcomers for which the youngest workers have been probed. */
  #candidates: ReadonlySet<string> = new Set();

  /** @param members oldest first */
  decide(members: readonly Member[], nowMs: number): Decision {
    this.#noteDepartures(members, nowMs);
    const drafts = members.map((member) => this.#draftOf(member, nowMs));
    const silent = drafts.filter(
      (draft) =>
        isAdmitted(draft) && owesAnswer(draft) && nowMs >= draft.timing.probedAtMs + ANSWER_TIMEOUT_MS,
    );
    const responsive = drafts.filter((draft) => isAdmitted(draft) && !silent.includes(draft));
    const shares = balance(
      responsive,
      silent.flatMap(({ partitions }) => partitions),
    );
    for (const [at, draft] of responsive.entries()) draft.partitions = shares[at]!;
    this.#admit(drafts, nowMs);
    addNotices(drafts, silent);
    const times = drafts.flatMap((draft) =>
      owesAnswer(draft) ? draft.timing.probedAtMs + ANSWER_TIMEOUT_MS : (draft.timing.probationEndMs ?? []),
    );
    return {
      assignments: drafts.map(({ partitions, probe, notices }) => ({ partitions, probe, notices })),
      againAtMs: Math.min(...times.filter((atMs) => atMs > nowMs)),
    };
  }

  #noteDepartures(members: readonly Member[], nowMs: number): void {
    const present = new Set(members.map(({ id }) => id));
    for (const [id, { name, joinedAtMs }] of this.#timings) {
      if (present.has(id)) continue;
      this.#timings.delete(id);
      this.#restarts.left(name, joinedAtMs, nowMs);
    }
  }

  #draftOf({ id, status, accepted, assignment }: Member, nowMs: number): Draft {
    let timing = this.#timings.get(id);
    if (timing === undefined) {
      const name = status.isNamed ? status.identifier : status.host;
      const probationMs = this.#restarts.probationMs(name, nowMs);
      const probationEndMs = probationMs === undefined ? undefined : nowMs + probationMs;
      timing = { name, joinedAtMs: nowMs, probedAtMs: nowMs, probationEndMs };
      this.#timings.set(id, timing);
    }
    if (nowMs >= (timing.probationEndMs ?? Number.POSITIVE_INFINITY) && status.answered > 0) {
      timing.probationEndMs = undefined;
      this.#restarts.forget(timing.name);
    }
    const probe = Math.max(assignment.probe, status.answered);
    return { id, status, accepted, timing, notices: [], partitions: assignment.partitions, probe };
  }

  #admit(drafts: readonly Draft[], nowMs: number): void {
    const probe = (draft: Draft): void => {
      if (owesAnswer(draft)) return;
      draft.probe++;
      draft.timing.probedAtMs = nowMs;
    };
    const newcomers = (): Draft[] => drafts.filter((draft) => draft.probe === 0);
    if (newcomers().length === 0) return;
    // Any owner is better than none, so a newcomer that alone can handle a partition does not wait.
    const assigned = new Set(drafts.flatMap(({ partitions }) => partitions));
    const lists = [...new Set(newcomers().map(({ accepted }) => accepted))];
    const needed = lists.filter((list) => [...list].some((partition) => !assigned.has(partition)));
    const admitted = drafts.filter(isAdmitted);
    for (const draft of newcomers())
      if (admitted.length === 0 || needed.includes(draft.accepted)) probe(draft);
    if (admitted.some(owesAnswer)) return;
    for (const draft of newcomers()) if (this.#candidates.has(draft.id)) probe(draft);
    const ready = newcomers().filter(({ timing }) => nowMs >= (timing.probationEndMs ?? 0));
    this.#candidates = new Set(ready.map(({ id }) => id));
    if (ready.length > 0) for (const witness of admitted.slice(-WITNESSES)) probe(witness);
  }
}

function addNotices(drafts: readonly Draft[], silent: readonly Draft[]): void {
  const identifiers = new Set<string>();
  for (const draft of drafts) {
    const { status, accepted, timing, notices } = draft;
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
    if (timing.probationEndMs !== undefined)
      add(
        "restart-loop",
        "keeps restarting, so it must stay up for longer before it takes partitions from others",
      );
    if (silent.includes(draft))
      add("unresponsive", "does not respond, and keeps its partitions until its session ends");
    else if (draft.probe === 0 && silent[0] !== undefined)
      add(
        "unresponsive",
        `gets no partitions until worker ${silent[0].status.identifier} responds or its session ends`,
      );
  }
}
