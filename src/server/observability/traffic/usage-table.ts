import { leadersOf, type TrafficMeasure, type TrafficUsage } from "../../../admin/top-traffic.ts";

/** When a table has this many rows, it keeps only the top entries. */
export const TABLE_ROWS_MAX = 512;
const LEADERS_KEPT = 64;

/** The usage of one key. `label` describes the key. */
export type UsageRow<Label> = { [Measure in TrafficMeasure]: number } & {
  readonly key: string;
  readonly label: Label;
};

/** Adds up usage by key in bounded memory. Small entries are dropped, or folded into a coarser key. */
export class UsageTable<Label = undefined> {
  readonly #coarser: ((key: string) => string) | undefined;
  #rows = new Map<string, UsageRow<Label>>();

  /** @param coarser returns the key that takes over a dropped key's usage; repeated calls must end at one key */
  constructor(coarser?: (key: string) => string) {
    this.#coarser = coarser;
  }

  get rows(): Iterable<UsageRow<Label>> {
    return this.#rows.values();
  }

  add(key: string, label: Label, usage: TrafficUsage): void {
    this.#add(key, label, usage);
    if (this.#rows.size >= TABLE_ROWS_MAX) this.#shrink();
  }

  #add(key: string, label: Label, usage: TrafficUsage): void {
    let row = this.#rows.get(key);
    if (row === undefined) this.#rows.set(key, (row = { key, label, requests: 0, bytes: 0, time_ms: 0 }));
    row.requests += usage.requests;
    row.bytes += usage.bytes;
    row.time_ms += usage.time_ms;
  }

  #shrink(): void {
    do {
      const leaders = new Set(leadersOf([...this.#rows.values()], LEADERS_KEPT));
      const rows = this.#rows;
      this.#rows = new Map([...leaders].map((row) => [row.key, row]));
      if (this.#coarser === undefined) return;
      for (const row of rows.values())
        if (!leaders.has(row)) this.#add(this.#coarser(row.key), row.label, row);
    } while (this.#rows.size > TABLE_ROWS_MAX / 2);
  }
}
