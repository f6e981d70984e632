import { shared } from "../../base/pacing.ts";
import { isServing } from "../health-rules.ts";
import type { MemberMonitor } from "../member-monitor.ts";
import type { MemberFacts } from "../types.ts";
import { readSetup, type ServerSetup, unknownSetup } from "./read-server.ts";
import type { ServerFacts } from "./server-checks.ts";

/** The time between the two readings that are compared, and between two readings of the setup. */
const WINDOW_MS = 10_000;

/** The facts about one member for a tool that polls: its latest reading, an earlier one, and its setup. */
export class FactWindow {
  readonly monitor: MemberMonitor;
  /** Updates the facts. Concurrent callers share one update. */
  readonly refresh: () => Promise<void> = shared(0, () => this.#update());
  /** Oldest first. */
  #readings: MemberFacts[] = [];
  #setup: ServerSetup = unknownSetup();
  #setupTime = 0;

  constructor(monitor: MemberMonitor) {
    this.monitor = monitor;
  }

  /** The facts so far. A setup that is slow to read does not delay the findings about roles and metrics. */
  facts(): ServerFacts {
    const now = this.#record();
    const before = this.#readings[0] ?? now;
    return { ...now, ...this.#setup, before, seconds: Math.round((now.time - before.time) / 100) / 10 };
  }

  /** Makes the next update read the setup again. */
  expireSetup(): void {
    this.#setupTime = 0;
  }

  async #update(): Promise<void> {
    await this.monitor.refresh();
    const now = this.#record();
    if (!isServing(now) || Math.abs(now.time - this.#setupTime) < WINDOW_MS) return;
    this.#setupTime = now.time;
    this.#setup = await readSetup(this.monitor);
  }

  #record(): MemberFacts {
    const now = this.monitor.facts;
    const last = this.#readings.at(-1);
    const hasRestarted = (now.numbers.uptime ?? 0) < (last?.numbers.uptime ?? 0);
    // Readings from before an election or a restart say nothing about the server in its new role.
    if (now.role === "unknown" || (isServing(now) && (now.role !== last?.role || hasRestarted))) {
      this.#readings = [];
      this.#setup = unknownSetup();
      this.expireSetup();
    }
    if (now.role === "unknown") return now;
    const kept = this.#readings.filter(({ time }) => time > now.time - 2 * WINDOW_MS && time < now.time);
    const start = kept.findLastIndex(({ time }) => time <= now.time - WINDOW_MS);
    this.#readings = [...kept.slice(Math.max(0, start)), now];
    return now;
  }
}
