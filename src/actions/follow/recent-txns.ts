import type { WatchEvent } from "../../client/index.ts";
import type { ChangeEvent } from "./change-watch.ts";

/** Bounds the memory while no update succeeds. */
const PATHS_MAX = 100_000;

/** The events that share a zxid. */
export interface ObservedTxn {
  readonly zxid: WatchEvent["zxid"];
  readonly paths: string[];
  /** The value of {@link RecentTxns.events} after its last event. */
  lastEvent: number;
}

/** Records which znodes have changed together, so that their changes can be published together. */
export class RecentTxns {
  /** The txns with several events. */
  multis: ObservedTxn[] = [];
  /** The number of events so far. */
  events = 0;
  #current: ObservedTxn | undefined;
  /** The last gap, or event without a zxid. Servers before 3.9 send none. */
  #lastUnknown = 0;
  #forgotten = -1;
  #paths = 0;

  record(event: ChangeEvent): void {
    this.events++;
    if (event.type === "gap" || event.zxid === undefined || this.#paths >= PATHS_MAX) {
      this.#lastUnknown = this.events;
      this.#current = undefined;
      this.#paths = 0;
      this.multis = [];
      return;
    }
    if (this.#current?.zxid !== event.zxid) this.#current = { zxid: event.zxid, paths: [], lastEvent: 0 };
    this.#current.lastEvent = this.events;
    if (this.#current.paths.push(event.path) === 1) return;
    if (this.multis.at(-1) !== this.#current) this.multis.push(this.#current);
    this.#paths++;
  }

  /** The multis after that many events, by default all that are not forgotten. Undefined if they are not known. */
  since(events: number = this.#forgotten): ObservedTxn[] | undefined {
    return this.#lastUnknown > events ? undefined : this.multis.filter(({ lastEvent }) => lastEvent > events);
  }

  /** Drops the txns within that many events. */
  forget(events: number): void {
    this.multis = this.multis.filter(({ lastEvent }) => lastEvent > events);
    this.#paths = this.multis.reduce((sum, { paths }) => sum + paths.length, 0);
    this.#forgotten = events;
  }
}
