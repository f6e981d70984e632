import type { TimelineEvent, TimelineKind } from "../../admin/insights.ts";
import type { Clock } from "../../base/ports.ts";
import type { MachineEvent } from "../../core/machine-event.ts";

/** The limit applies to each kind, so that frequent snapshots do not push the last election out. */
export const EVENTS_PER_KIND_MAX = 100;

/** The recent events of a server, in memory. */
export class Timeline {
  readonly #clock: Clock;
  readonly #byKind = new Map<TimelineKind, TimelineEvent[]>();
  #lastId = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Oldest first. */
  events(): TimelineEvent[] {
    return [...this.#byKind.values()].flat().sort((a, b) => a.id - b.id);
  }

  add(
    kind: TimelineKind,
    level: TimelineEvent["level"],
    text: string,
    fields?: Pick<TimelineEvent, "epoch" | "state">,
  ): void {
    const events = this.#byKind.getOrInsert(kind, []);
    events.push({ id: ++this.#lastId, time: this.#clock.now().wallMs, kind, level, text, ...fields });
    if (events.length > EVENTS_PER_KIND_MAX) events.shift();
  }

  /** Records an event of the state machine if it is about this server's role. */
  observe(event: MachineEvent): void {
    if (event.kind === "serving") {
      const { epoch, state } = event;
      const level = state === "read-only" ? "warn" : "info";
      this.add("serving", level, `Serving clients in epoch ${epoch} (${state})`, { epoch, state });
    }
    if (event.kind !== "roleChanged") return;
    const { state, leader, reason, election } = event;
    const votes = election === undefined ? "" : `. ${election}`;
    if (state !== "looking")
      this.add("role", "info", `Server ${leader} is the leader; this server is ${state}${votes}`);
    else if (reason !== "") this.add("election", "warn", `Looking for a leader: ${reason}`);
    else {
      const why = this.#byKind.has("election") ? "" : ": this server has just started";
      this.add("election", "info", `Looking for a leader${why}`);
    }
  }
}
