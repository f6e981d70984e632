import { shellWords } from "../../base/shell-words.ts";
import { BadInputError } from "../../monitor/health/check.ts";
import { votingText } from "../../monitor/health/membership-checks.ts";
import { isServing } from "../../monitor/health-rules.ts";
import { releaseOf, type ServerReport } from "../../monitor/server-state.ts";
import { fillTemplate } from "./command-template.ts";
import {
  type ExpectedEnsemble,
  healthProblems,
  leaderLast,
  notServing,
  quorumProblems,
  type States,
  unreportedState,
} from "./readiness.ts";
import { type Pace, RollingChange, type RollingPorts, RolloutStoppedError } from "./rolling-change.ts";

/** What `menagerie rollout` is to do. */
export interface RolloutOptions extends Pace {
  /** The program and its arguments, with placeholders. */
  readonly template: readonly string[];
  /** These members get no command, and may be down. */
  readonly skippedIds: readonly number[];
}

/** Everything outside of a rollout's own logic. */
export interface RolloutPorts extends RollingPorts {
  /** Runs a program without a shell. Resolves with the reason if it fails. */
  execute(command: readonly string[]): Promise<string | undefined>;
}

/** The command for one member. */
export interface RolloutStep {
  readonly id: number;
  readonly address: string;
  readonly role: string;
  readonly command: readonly string[];
}

interface RolloutPlan {
  readonly steps: readonly RolloutStep[];
  readonly expected: ExpectedEnsemble;
}

/** Enough for an election that is under way, and short enough to report a failed member promptly. */
const PLAN_ATTEMPTS = 3;
const PLAN_PAUSE_MS = 2000;

/** Runs one command for each member. Its methods throw {@link RolloutStoppedError} and BadInputError. */
export class Rollout {
  /** The members that were in sync after their command. */
  readonly doneIds: number[] = [];
  /** The step that began last. */
  lastStep: RolloutStep | undefined;
  readonly #options: RolloutOptions;
  readonly #ports: RolloutPorts;

  constructor(options: RolloutOptions, ports: RolloutPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /** The steps in their present order. It waits only briefly for an ensemble in which they could not begin. */
  async plan(): Promise<RolloutPlan> {
    for (let attempt = 1; ; attempt++) {
      try {
        return this.#planFrom(await this.#ports.read());
      } catch (error) {
        if (!(error instanceof RolloutStoppedError) || attempt === PLAN_ATTEMPTS) throw error;
      }
      await this.#ports.sleep(PLAN_PAUSE_MS);
    }
  }

  #planFrom(all: States): RolloutPlan {
    const expected = expectedEnsemble(all, this.#options.skippedIds);
    const members = statesOf(expected, all);
    const steps = leaderLast(members.filter((state) => this.#isPending(state))).map((state) =>
      this.#stepFor(state),
    );
    if (new Set(steps.map(({ command }) => shellWords(...command))).size < steps.length)
      throw new BadInputError(
        "The command is the same for several members. It must act on one: use {host}, {id} or {port}.",
      );
    const problems = this.#problemsOf(expected, members);
    if (problems.length > 0) throw new RolloutStoppedError(problems.join(" "));
    return { steps, expected };
  }

  async run(): Promise<void> {
    const { steps, expected } = await this.plan();
    const { print, execute } = this.#ports;
    const read = async (): Promise<States> => statesOf(expected, await this.#ports.read());
    const rolling = new RollingChange((all) => this.#problemsOf(expected, all), this.#options, {
      ...this.#ports,
      read,
    });
    const change = async (state: ServerReport): Promise<void> => {
      this.lastStep = this.#stepFor(state);
      const { id, role, command } = this.lastStep;
      print(`[${this.doneIds.length + 1}/${steps.length}] Server ${id} (${role}): ${shellWords(...command)}`);
      const beganMs = this.#ports.elapsedMs();
      const failure = await execute(command);
      if (failure !== undefined) throw new RolloutStoppedError(`The command for server ${id} ${failure}.`);
      const after = (await rolling.awaitHealthy()).find(({ serverId }) => serverId === id)!;
      this.doneIds.push(id);
      print(`  Server ${id} is in sync, and runs ${releaseOf(after)}.`);
      // A command for the wrong unit or host succeeds too. But not every change needs a restart, so this is no failure.
      if ((after.numbers.uptime ?? 0) > this.#ports.elapsedMs() - beganMs)
        print(`  Warning: server ${id} has not restarted. If it should have, check the command.`);
    };
    await rolling.run({ isPending: (state) => this.#isPending(state), change });
  }

  #isPending(state: ServerReport): boolean {
    return isServing(state) && ![...this.#options.skippedIds, ...this.doneIds].includes(state.serverId!);
  }

  #stepFor({ serverId, address, role }: ServerReport): RolloutStep {
    const command = this.#options.template.map((word) =>
      fillTemplate(word, serverId!, address, "The command"),
    );
    return { id: serverId!, address, role, command };
  }

  #problemsOf(expected: ExpectedEnsemble, all: States): string[] {
    const standalone = all.find(({ role }) => role === "standalone");
    if (standalone !== undefined)
      throw new RolloutStoppedError(
        `${standalone.name} has started standalone, and accepts writes that no other member sees. Stop it now, and give it the zoo.cfg of the ensemble.`,
      );
    const absentIds = this.#options.skippedIds.filter(
      (id) => !all.some((state) => state.serverId === id && isServing(state)),
    );
    const problems = healthProblems(expected, all, absentIds);
    const pendingIds = all.filter((state) => this.#isPending(state)).map(({ serverId }) => serverId!);
    return problems.length > 0 ? problems : quorumProblems(all, pendingIds, absentIds);
  }
}

/** Pairs each member with its address. The addresses of former members, which a connect string may keep, are left out. */
function expectedEnsemble(all: States, skippedIds: readonly number[]): ExpectedEnsemble {
  const serving = all.filter(isServing);
  const down = all.filter((state) => !isServing(state)).map(notServing);
  for (const state of serving) {
    if (state.role === "standalone")
      throw new RolloutStoppedError(
        `${state.name} is standalone, so no other server can take over. Run the command yourself.`,
      );
    if (state.serverId === undefined || state.membership === undefined)
      throw new RolloutStoppedError(unreportedState(state));
  }
  const membership = leaderLast(serving).at(-1)?.membership;
  if (membership === undefined) throw new RolloutStoppedError(down.join(" "));
  const ids = membership.servers.map(({ id }) => id);
  const unknown = skippedIds.find((id) => !ids.includes(id));
  if (unknown !== undefined)
    throw new BadInputError(`--skip names server ${unknown}, but the members are ${ids.join(", ")}.`);
  const absentIds = ids.filter((id) => !serving.some(({ serverId }) => serverId === id));
  const missing = absentIds.filter((id) => !skippedIds.includes(id)).join(", ");
  if (missing !== "") {
    if (down.length === 0)
      throw new RolloutStoppedError(
        `The address of server ${missing} is not known. Name all members with --server.`,
      );
    const others = ids.filter((id) => !absentIds.includes(id) && !skippedIds.includes(id));
    const [advice = `Bring back server ${missing}, or leave it out with --skip.`] = quorumProblems(
      all,
      others,
      absentIds,
    );
    throw new RolloutStoppedError([...down, advice].join(" "));
  }
  const servers = serving
    .map(({ serverId, address }) => ({ id: serverId!, address }))
    .filter(({ id }) => ids.includes(id));
  return { membership: votingText(membership), servers };
}

function statesOf({ servers }: ExpectedEnsemble, all: States): States {
  return servers.map(({ address }) => all.find((state) => state.address === address)!);
}
