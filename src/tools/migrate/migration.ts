import { hasReached, isServing } from "../../monitor/health-rules.ts";
import { ruleCountOf } from "../../monitor/rule-coverage.ts";
import type { ServerReport } from "../../monitor/server-state.ts";
import type { CommandName, OpenStep, Plan, PlannedServer, Program } from "./plan.ts";
import { programOf, RULES_NOTE, readinessProblems, remaining } from "./readiness.ts";
import type { ServerPool } from "./server-pool.ts";

/** Everything outside of the migration's own logic. */
export interface MigrationPorts extends ServerPool {
  /** Runs a shell command. Resolves with the reason if it fails. */
  execute(command: string): Promise<string | undefined>;
  readStep(): Promise<OpenStep | null>;
  writeStep(step: OpenStep | null): Promise<void>;
  elapsedMs(): number;
  sleep(ms: number): Promise<void>;
  print(line: string): void;
}

/** What one run is to do. */
export interface RunOptions {
  readonly target: Program;
  /** The run ends after it has replaced this many servers. */
  readonly stepsMax: number;
  /** How long a check may take to pass. */
  readonly timeoutMs: number;
  /** The pause between two servers, in which clients reconnect and a bad start can show. */
  readonly settleMs: number;
}

/** A check or a command has failed. At most the server of the open step is out of service because of the run. */
export class MigrationStoppedError extends Error {}

type States = readonly ServerReport[];

/** What stopping the leader causes. A Menagerie leader tries a transfer by itself, and logs the result. */
const LEADER_CHANGE: Readonly<Record<Program, string>> = {
  Apache: "  An Apache leader cannot hand over, so the others hold an ordinary election.",
  Menagerie:
    "  It hands over if a quorum still runs Menagerie. Otherwise the others hold an ordinary election.",
};

const POLL_MS = 500;
/** How long the ensemble may be without a leader before a stop is undone. */
const ELECTION_MS_MAX = 30_000;

/**
 * Replaces one server after the other. A server is only ever stopped right after a reading in which all others were
 * healthy and were a quorum without it. The open step is recorded before each command, so a run can end anywhere.
 */
export class Migration {
  readonly #plan: Plan;
  readonly #options: RunOptions;
  readonly #ports: MigrationPorts;

  constructor(plan: Plan, options: RunOptions, ports: MigrationPorts) {
    this.#plan = plan;
    this.#options = options;
    this.#ports = ports;
  }

  /**
   * Resolves with the number of servers that are still to be replaced.
   * @throws MigrationStoppedError
   */
  async run(): Promise<number> {
    const { target, stepsMax, settleMs } = this.#options;
    let steps = stepsMax > 0 && (await this.#resume()) ? 1 : 0;
    const states = await this.#awaitHealthy();
    if (ruleCountOf(states) > 0 && (target === "Apache" || remaining(states, target).length > 0))
      this.#ports.print(`Warning: ${RULES_NOTE}`);
    for (const state of remaining(states, target)) await this.#precheck(this.#serverOf(state.serverId));
    for (; ; steps++) {
      if (steps > 0) await this.#ports.sleep(settleMs);
      // The order is decided again for each step, because the leader may have changed.
      const left = remaining(await this.#awaitHealthy(), target);
      if (left[0] === undefined || steps >= stepsMax) return left.length;
      this.#ports.print(
        `Replacing server ${left[0].serverId} (${left[0].role}). Servers left after it: ${left.length - 1}.`,
      );
      if (left[0].role === "leader") this.#ports.print(LEADER_CHANGE[programOf(left[0])]);
      await this.#replace(this.#serverOf(left[0].serverId), programOf(left[0]));
    }
  }

  /** Finishes the step that an earlier run left open, in the direction of this run. Returns whether there was one. */
  async #resume(): Promise<boolean> {
    const step = (await this.#ports.readStep()) ?? (await this.#interruptedStep());
    if (step === null) return false;
    const server = this.#serverOf(step.id);
    this.#ports.print(`Resuming at server ${server.id}.`);
    // This server may be the unhealthy one, and that must not block the way back.
    const states = await this.#await(`the servers other than ${server.id} are healthy`, (all) => {
      const own = this.#stateOf(server, all);
      if (!isServing(own) || own.role === "standalone") return readinessProblems(this.#plan, all, server.id);
      return readinessProblems(
        this.#plan,
        all.map((each) => (each === own ? this.#withoutOwnDowntime(own, server, all) : each)),
      );
    });
    const state = this.#stateOf(server, states);
    // A server that does not answer may still be loading its data, so it is stopped too.
    const running = isServing(state) ? programOf(state) : step.program;
    if (isServing(state) && running === this.#options.target) await this.#finish(server);
    else await this.#replace(server, running);
    return true;
  }

  /** The usual reason to go back is a new server that has failed after its step. The way back then begins there. */
  async #interruptedStep(): Promise<OpenStep | null> {
    if (this.#options.target !== "Apache") return null;
    const states = await this.#ports.read();
    const [failed, ...more] = this.#plan.servers.filter(
      (server) => !isServing(this.#stateOf(server, states)),
    );
    return failed === undefined || more.length > 0 ? null : { id: failed.id, program: "Menagerie" };
  }

  /** The state of a server without the problems that only concern itself: wrong data, or disabled four-letter words. */
  #withoutOwnDowntime(own: ServerReport, { id }: PlannedServer, all: States): ServerReport {
    const { membership } = all.find((other) => other !== own) ?? own;
    const numbers = { watch_count: 0, ...own.numbers, digest_mismatches_count: 0 };
    return { ...own, serverId: own.serverId ?? id, membership, numbers };
  }

  async #precheck(server: PlannedServer): Promise<void> {
    if (this.#options.target === "Menagerie" && server.commands.check !== "")
      await this.#command(server, "check");
  }

  async #replace(server: PlannedServer, running: Program): Promise<void> {
    const { target } = this.#options;
    await this.#ports.writeStep({ id: server.id, program: running });
    await this.#command(server, `stop${running}`);
    await this.#awaitDown(server, running);
    await this.#ports.writeStep({ id: server.id, program: target });
    await this.#command(server, `start${target}`);
    await this.#finish(server);
  }

  /**
   * Apache does not lock its data directory, so only this wait keeps two programs from writing to it. If the others
   * find no leader without the stopped server, its old program is started again to restore the quorum.
   */
  async #awaitDown(server: PlannedServer, stopped: Program): Promise<void> {
    const restartAtMs = this.#ports.elapsedMs() + Math.min(ELECTION_MS_MAX, this.#options.timeoutMs / 2);
    await this.#await(`server ${server.id} is down and the others serve without it`, async (all) => {
      if (!isDown(this.#stateOf(server, all)))
        return [`${server.address} does not refuse connections. Check the stop command.`];
      const problems = readinessProblems(this.#plan, all, server.id);
      if (all.some(isServing) || this.#ports.elapsedMs() < restartAtMs) return problems;
      await this.#command(server, `start${stopped}`);
      throw new MigrationStoppedError(
        `The others have no leader, so ${stopped} was started again on server ${server.id}. ${problems.join(" ")}`,
      );
    });
  }

  async #finish(server: PlannedServer): Promise<void> {
    await this.#awaitMember(server);
    const state = this.#stateOf(server, await this.#awaitHealthy());
    if (programOf(state) !== this.#options.target)
      throw new MigrationStoppedError(
        `Server ${server.id} runs ${programOf(state)} again. Check the start command, and what else restarts it.`,
      );
    await this.#ports.writeStep(null);
    this.#ports.print(`Server ${server.id} runs ${programOf(state)} and is in sync.`);
  }

  /** A server that starts with the wrong zoo.cfg accepts writes that no other server sees, so it is stopped at once. */
  async #awaitMember(server: PlannedServer): Promise<void> {
    const states = await this.#await(`server ${server.id} serves`, (all) => {
      const own = this.#stateOf(server, all);
      return isServing(own) ? [] : [`It is ${own.role}.`];
    });
    const state = this.#stateOf(server, states);
    if (state.role !== "standalone") return;
    await this.#command(server, `stop${programOf(state)}`);
    throw new MigrationStoppedError(
      `Server ${server.id} started standalone, and was stopped again. Give it the zoo.cfg of the ensemble. If it has ` +
        "used the member's data directory, move version-2 aside: it may hold writes that the others do not have.",
    );
  }

  /** The probes come first: their writes make each member compare its digest, and the last reading is then fresh. */
  async #awaitHealthy(): Promise<States> {
    let leaderZxid: string | undefined;
    await this.#await("all servers are healthy", async (all) => {
      leaderZxid = all.find(({ role }) => role === "leader")?.zxid;
      const problems = readinessProblems(this.#plan, all);
      return problems.length > 0
        ? problems
        : (await Promise.all(all.map((state) => this.#probe(state)))).flat();
    });
    return this.#await("all servers are in sync", (all) => [
      ...readinessProblems(this.#plan, all),
      ...all
        .filter((state) => !hasReached(state, leaderZxid))
        .map(({ name }) => `${name} has not reached ${leaderZxid}.`),
    ]);
  }

  #probe({ address }: ServerReport): Promise<string[]> {
    return this.#ports.probe(address).then(
      () => [],
      (error: Error) => [`${address} accepts no session: ${error.message}`],
    );
  }

  async #await(what: string, problemsOf: (all: States) => string[] | Promise<string[]>): Promise<States> {
    const { timeoutMs } = this.#options;
    const deadline = this.#ports.elapsedMs() + timeoutMs;
    for (let isFirst = true; ; isFirst = false) {
      const states = await this.#ports.read();
      const problems = await problemsOf(states);
      if (problems.length === 0) return states;
      if (this.#ports.elapsedMs() >= deadline)
        throw new MigrationStoppedError(
          `The check that ${what} did not pass within ${timeoutMs / 1000} s. ${problems.join(" ")}`,
        );
      if (isFirst) this.#ports.print(`  Waiting until ${what}. ${problems[0]}`);
      await this.#ports.sleep(POLL_MS);
    }
  }

  async #command(server: PlannedServer, name: CommandName): Promise<void> {
    this.#ports.print(`  $ ${server.commands[name]}`);
    const failure = await this.#ports.execute(server.commands[name]);
    if (failure !== undefined)
      throw new MigrationStoppedError(`The command ${name} of server ${server.id} ${failure}.`);
  }

  #serverOf(wanted: number | undefined): PlannedServer {
    const server = this.#plan.servers.find(({ id }) => id === wanted);
    if (server === undefined)
      throw new MigrationStoppedError(`step.json names server ${wanted}, which is not in the plan.`);
    return server;
  }

  #stateOf(server: PlannedServer, all: States): ServerReport {
    return all[this.#plan.servers.indexOf(server)]!;
  }
}

/** A timeout does not count, because a process that hangs may still write to its files later. */
function isDown({ role, hasTimedOut }: ServerReport): boolean {
  return role === "unreachable" && !hasTimedOut;
}
