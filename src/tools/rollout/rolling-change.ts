import { hasReached, isServing } from "../../monitor/health-rules.ts";
import type { ServerReport } from "../../monitor/server-state.ts";
import { leaderLast, type States } from "./readiness.ts";
import type { ServerPool } from "./server-pool.ts";

/** Everything outside of a rolling change's own logic. */
export interface RollingPorts extends ServerPool {
  /** Acquires or confirms the ensemble's lock through these servers. Resolves with the reason to wait, if any. */
  lock(addresses: readonly string[], isRepair: boolean): Promise<string | undefined>;
  elapsedMs(): number;
  sleep(ms: number): Promise<void>;
  print(line: string): void;
}

/** The deadlines and pauses of a rolling change. */
export interface Pace {
  /** How long a check may take to pass. */
  readonly timeoutMs: number;
  /** The pause after each server, in which clients reconnect and a bad start can show. */
  readonly settleMs: number;
}

/** What is done to the members. */
export interface Steps {
  isPending(state: ServerReport): boolean;
  /** Changes one member. `left` counts it too. */
  change(state: ServerReport, left: number): Promise<void>;
}

/** A check or a command has failed. At most one server is out of service because of the run. */
export class RolloutStoppedError extends Error {}

const POLL_MS = 500;
/** How often a wait repeats its reason. */
const PROGRESS_MS = 15_000;

/**
 * The loop of `rollout` and `migrate`. A member is only ever changed right after a reading in which the others were
 * healthy, in sync, and a quorum without it, and that was taken under the lock. Its methods throw
 * {@link RolloutStoppedError}.
 */
export class RollingChange {
  readonly #problemsOf: (all: States) => string[];
  readonly #pace: Pace;
  readonly #ports: RollingPorts;

  /** @param problemsOf the reasons why no member may be stopped now */
  constructor(problemsOf: (all: States) => string[], pace: Pace, ports: RollingPorts) {
    this.#problemsOf = problemsOf;
    this.#pace = pace;
    this.#ports = ports;
  }

  /** Changes up to `stepsMax` members, and resolves with the number that are still pending. */
  async run({ isPending, change }: Steps, stepsMax: number = Infinity): Promise<number> {
    for (let steps = 0; ; steps++) {
      // The order is decided again for each step, because the leader may have changed.
      const left = leaderLast((await this.awaitHealthy()).filter(isPending));
      if (left[0] === undefined || steps >= stepsMax) return left.length;
      await change(left[0], left.length);
      await this.#ports.sleep(this.#pace.settleMs);
    }
  }

  /** The probes come first: their writes make each member compare its digest, and the last reading is then fresh. */
  async awaitHealthy(): Promise<States> {
    let leaderZxid: string | undefined;
    await this.until("all servers are healthy", async (all) => {
      leaderZxid = all.find(({ role }) => role === "leader")?.zxid;
      const problems = this.#problemsOf(all);
      return problems.length > 0 ? problems : this.#probeAll(all.filter(isServing));
    });
    await this.awaitLock();
    return this.until("all servers are in sync", (all) => [
      ...this.#problemsOf(all),
      ...all
        .filter((state) => isServing(state) && !hasReached(state, leaderZxid))
        .map(({ name }) => `${name} has not reached ${leaderZxid}.`),
    ]);
  }

  /** A repair waits only for another holder, because the ensemble may be unable to commit the lock. */
  async awaitLock({ isRepair = false } = {}): Promise<void> {
    await this.until("this change has the lock", async (all) => {
      // The server under repair may have started standalone, and a lock there would exclude nobody.
      const members = isRepair ? all.filter(({ role }) => role !== "standalone") : all;
      const addresses = members.map(({ address }) => address);
      return [(await this.#ports.lock(addresses, isRepair)) ?? []].flat();
    });
  }

  /** Reads the servers until there is no problem, and resolves with that reading. */
  async until(what: string, problemsOf: (all: States) => string[] | Promise<string[]>): Promise<States> {
    const { timeoutMs } = this.#pace;
    let nextReportMs = this.#ports.elapsedMs();
    const deadlineMs = nextReportMs + timeoutMs;
    for (;;) {
      const states = await this.#ports.read();
      const problems = await problemsOf(states);
      if (problems.length === 0) return states;
      const nowMs = this.#ports.elapsedMs();
      if (nowMs >= deadlineMs)
        throw new RolloutStoppedError(
          `The check that ${what} did not pass within ${timeoutMs / 1000} s. ${problems.join(" ")}`,
        );
      if (nowMs >= nextReportMs) {
        this.#ports.print(`  Waiting until ${what}. ${problems[0]}`);
        nextReportMs = nowMs + PROGRESS_MS;
      }
      await this.#ports.sleep(POLL_MS);
    }
  }

  /** With `leaderServes=no` the leader accepts no session. Those of the other members show that it commits. */
  async #probeAll(serving: States): Promise<string[]> {
    const learners = serving.filter(({ role }) => role !== "leader");
    const probed = learners.length > 0 ? learners : serving;
    return (await Promise.all(probed.map((state) => this.#probe(state)))).flat();
  }

  #probe({ address }: ServerReport): Promise<string[]> {
    return this.#ports.probe(address).then(
      () => [],
      (error: Error) => [`${address} accepts no session: ${error.message}`],
    );
  }
}
