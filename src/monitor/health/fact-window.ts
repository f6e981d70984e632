import { shared } from "../../base/pacing.ts";
import { isServing } from "../health-rules.ts";
import type { MemberMonitor } from "../member-monitor.ts";
import type { MemberFacts, MemberStatus } from "../types.ts";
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

  get facts(): ServerFacts {
    const current = this.monitor.facts;
    const last = this.#readings.at(-1);
    const { name, address, time } = current;
    const isKnown = last !== undefined && time - last.time < 2 * WINDOW_MS;
    const now: MemberFacts = isKnown ? last : { name, address, time, role: "unknown", numbers: {} };
    const before = isKnown ? this.#readings[0]! : now;
    return { ...now, ...this.#setup, before, seconds: Math.round((now.time - before.time) / 100) / 10 };
  }

  /** The role is unknown until the member has been examined, so that no tool calls it healthy before. */
  get status(): MemberStatus {
    const { status } = this.monitor;
    return this.facts.role === "unknown" ? { ...status, role: "unknown" } : status;
  }

  /** Makes the next update read the setup again. */
  expireSetup(): void {
    this.#setupTime = 0;
  }

  async #update(): Promise<void> {
    await this.monitor.refresh();
    const now = this.monitor.facts;
    const last = this.#readings.at(-1);
    if (now.time === last?.time) return;
    const hasRestarted = (now.numbers.uptime ?? 0) < (last?.numbers.uptime ?? 0);
    // Readings from before an election or a restart say nothing about the server in its new role.
    const isNew = isServing(now) && (now.role !== last?.role || hasRestarted);
    if (isNew || (isServing(now) && now.time - this.#setupTime >= WINDOW_MS)) {
      this.#setup = await readSetup(this.monitor);
      this.#setupTime = now.time;
    }
    const kept = isNew ? [] : this.#readings.filter(({ time }) => time > now.time - 2 * WINDOW_MS);
    const start = kept.findLastIndex(({ time }) => time <= now.time - WINDOW_MS);
    this.#readings = [...kept.slice(Math.max(0, start)), now];
  }
}
