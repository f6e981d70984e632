import { isServing } from "../../monitor/health-rules.ts";
import { ruleCountOf } from "../../monitor/rule-coverage.ts";
import type { ServerReport } from "../../monitor/server-state.ts";
import type { States } from "../rollout/readiness.ts";
import {
  type Pace,
  RollingChange,
  type RollingPorts,
  RolloutStoppedError,
} from "../rollout/rolling-change.ts";
import { compareSettings, RESTORE_ADVICE } from "./compare-settings.ts";
import { type EffectiveSettings, withoutSecrets } from "./effective-settings.ts";
import type { CommandName, OpenStep, Plan, PlannedServer, Program } from "./plan.ts";
import { programOf, RULES_NOTE, readinessProblems, remaining } from "./readiness.ts";

/** Everything outside of the migration's own logic. */
export interface MigrationPorts extends RollingPorts {
  /** Runs a shell command. Resolves with the reason if it fails. */
  execute(command: string): Promise<string | undefined>;
  readStep(): Promise<OpenStep | null>;
  writeStep(step: OpenStep | null): Promise<void>;
  /** The kinds of client that a server rejects. Fails if there is no clear result. */
  rejectedClients(address: string): Promise<readonly string[]>;
  readSettings(address: string): Promise<EffectiveSettings>;
}

/** What a replacement must have in common with the Apache server before it. */
type Behaviour = Pick<OpenStep, "rejected" | "settings">;

const UNREAD: EffectiveSettings = { values: {}, hasProperties: false };

/** What one run is to do. */
export interface RunOptions extends Pace {
  readonly target: Program;
  /** The run ends after it has replaced this many servers. */
  readonly stepsMax: number;
}

/** What stopping the leader causes. A Menagerie leader tries a transfer by itself, and logs the result. */
const LEADER_CHANGE: Readonly<Record<Program, string>> = {
  Apache: "  An Apache leader cannot hand over, so the others hold an ordinary election.",
  Menagerie:
    "  It hands over if a quorum still runs Menagerie. Otherwise the others hold an ordinary election.",
};

/** How long the ensemble may be without a leader before a stop is undone. */
const ELECTION_MS_MAX = 30_000;

/** Replaces one server after the other. The open step is recorded before each command, so a run can end anywhere. */
export class Migration {
  readonly #plan: Plan;
  readonly #options: RunOptions;
  readonly #ports: MigrationPorts;
  readonly #rolling: RollingChange;

  constructor(plan: Plan, options: RunOptions, ports: MigrationPorts) {
    this.#plan = plan;
    this.#options = options;
    this.#ports = ports;
    this.#rolling = new RollingChange((all) => readinessProblems(plan, all), options, ports);
  }

  /**
   * Resolves with the number of servers that are still to be replaced.
   * @throws RolloutStoppedError
   */
  async run(): Promise<number> {
    const { target, stepsMax, settleMs } = this.#options;
    const hasResumed = stepsMax > 0 && (await this.#resume());
    const states = await this.#rolling.awaitHealthy();
    if (!hasResumed || stepsMax > 1) await this.#checkProtections(states);
    if (ruleCountOf(states) > 0 && (target === "Apache" || remaining(states, target).length > 0))
      this.#ports.print(`Warning: ${RULES_NOTE}`);
    const behaviours = new Map<number, Behaviour>();
    // Neither check may block the way back.
    for (const state of target === "Menagerie" ? remaining(states, target) : []) {
      const server = this.#serverOf(state.serverId);
      if (server.commands.check !== "") await this.#command(server, "check");
      behaviours.set(server.id, await this.#behaviourOf(server));
    }
    if (hasResumed) await this.#ports.sleep(settleMs);
    const change = async (state: ServerReport, left: number): Promise<void> => {
      const server = this.#serverOf(state.serverId);
      this.#ports.print(`Replacing server ${server.id} (${state.role}). Servers left after it: ${left - 1}.`);
      if (state.role === "leader") this.#ports.print(LEADER_CHANGE[programOf(state)]);
      await this.#replace(server, programOf(state), behaviours.get(server.id) ?? {});
    };
    return this.#rolling.run(
      { isPending: (state) => programOf(state) !== target, change },
      stepsMax - (hasResumed ? 1 : 0),
    );
  }

  /** Finishes the step that an earlier run left open, in the direction of this run. Returns whether there was one. */
  async #resume(): Promise<boolean> {
    const recorded = await this.#ports.readStep();
    const step = recorded ?? (await this.#interruptedStep());
    if (step === null) return false;
    const server = this.#serverOf(step.id);
    this.#ports.print(`Resuming at server ${server.id}.`);
    await this.#rolling.awaitLock({ isRepair: true });
    // This server may be the unhealthy one, and that must not block the way back.
    const states = await this.#rolling.until(`the servers other than ${server.id} are healthy`, (all) => {
      const own = this.#stateOf(server, all);
      if (!isServing(own) || own.role === "standalone") return readinessProblems(this.#plan, all, server.id);
      return readinessProblems(
        this.#plan,
        all.map((each) => (each === own ? this.#withoutOwnDowntime(own, server, all) : each)),
      );
    });
    const state = this.#stateOf(server, states);
    // The server of an open step ran Apache before it, or has passed this check, so a refusal would only keep it down.
    const isServingMenagerie =
      isServing(state) && state.role !== "standalone" && programOf(state) === "Menagerie";
    if (recorded === null || isServingMenagerie) await this.#checkProtections(states);
    // A server that does not answer may still be loading its data, so it is stopped too.
    const running = isServing(state) ? programOf(state) : step.program;
    if (isServing(state) && running === this.#options.target) await this.#finish(server, step);
    else await this.#replace(server, running, step);
    return true;
  }

  /** Refuses the way back while it would lift a protection whose loss the plan does not accept. */
  async #checkProtections(states: States): Promise<void> {
    if (this.#options.target !== "Apache") return;
    const found = new Set(ruleCountOf(states) > 0 ? ["rules"] : []);
    for (const { address, name } of remaining(states.filter(isServing), "Apache")) {
      const { ownProtections } = await this.#ports.readSettings(address).catch(() => UNREAD);
      if (ownProtections === undefined)
        this.#ports.print(
          `Warning: ${name} does not report its settings without an AdminServer. Apache ignores its revocation lists, ssl.metricsOnlySubject, clientLimits and backup.to.`,
        );
      for (const key of ownProtections ?? []) found.add(key);
    }
    const lost = [...found].filter((key) => !this.#plan.accepted?.includes(key));
    if (lost.length === 0) return;
    throw new RolloutStoppedError(
      `Apache would not enforce these protections: ${lost.join(", ")}. Replace them, for example with ACLs, and remove them. To go back without them, add ${lost.map((key) => `"${key}"`).join(", ")} to the list "accepted" in plan.json.`,
    );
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

  async #behaviourOf(server: PlannedServer): Promise<Behaviour> {
    const { id, address } = server;
    let behaviour: Behaviour = {};
    await this.#rolling.until(`server ${id} shows its settings and which clients it admits`, async (all) => {
      try {
        const settings = withoutSecrets(await this.#ports.readSettings(address));
        const acceptsNone =
          this.#stateOf(server, all).role === "leader" && settings.values.leaderServes === "no";
        const standIn = acceptsNone ? all.find(({ role }) => role === "follower") : undefined;
        behaviour = { rejected: await this.#ports.rejectedClients(standIn?.address ?? address), settings };
        if (standIn !== undefined)
          this.#ports.print(
            `  Warning: server ${id} leads with leaderServes=no, so it is assumed to admit the same clients as ${standIn.name}.`,
          );
        return [];
      } catch (error) {
        return [(error as Error).message];
      }
    });
    return behaviour;
  }

  /** A server that has lost a setting can be open to anybody, or reject what the others commit, so it is stopped at once. */
  async #checkBehaviour(server: PlannedServer, before: Behaviour): Promise<void> {
    if (this.#options.target !== "Menagerie") return;
    const now = await this.#behaviourOf(server);
    await this.#checkAdmission(server, before.rejected ?? [], now.rejected ?? []);
    await this.#checkSettings(server, before.settings ?? UNREAD, now.settings ?? UNREAD);
  }

  async #checkSettings(
    server: PlannedServer,
    before: EffectiveSettings,
    now: EffectiveSettings,
  ): Promise<void> {
    const { changes, unverified } = compareSettings(before, now, this.#plan.accepted);
    const { print } = this.#ports;
    if (!before.hasProperties)
      print(
        `  Warning: most settings of server ${server.id} were not compared, because Apache's AdminServer was not read. That needs --admin in the plan.`,
      );
    if (unverified.length > 0)
      print(
        `  Warning: these settings were not compared, because server ${server.id} does not report them without admin.enableServer=true: ${unverified.join(", ")}.`,
      );
    for (const { text } of changes) print(`  ${text}`);
    const lost = changes.filter(({ isLoss }) => isLoss).map(({ key }) => key);
    if (lost.length === 0) return;
    await this.#command(server, "stopMenagerie");
    throw new RolloutStoppedError(
      `Server ${server.id} does not have Apache's ${lost.join(", ")}. It was stopped again. ${RESTORE_ADVICE} If a change is intended, add its key to "accepted" in plan.json.`,
    );
  }

  async #checkAdmission(
    server: PlannedServer,
    before: readonly string[],
    now: readonly string[],
  ): Promise<void> {
    const admitted = before.find((kind) => !now.includes(kind));
    if (admitted === undefined) return;
    const finding = `Server ${server.id} admits a client ${admitted}, which Apache rejected.`;
    this.#ports.print(`  ${finding}`);
    await this.#command(server, "stopMenagerie");
    throw new RolloutStoppedError(
      `${finding} It was stopped again. Copy the -D flags of Apache's service to SERVER_JVMFLAGS in the java.env beside its zoo.cfg.`,
    );
  }

  async #replace(server: PlannedServer, running: Program, before: Behaviour): Promise<void> {
    const { target } = this.#options;
    await this.#ports.writeStep({ ...before, id: server.id, program: running });
    await this.#command(server, `stop${running}`);
    await this.#awaitDown(server, running);
    await this.#ports.writeStep({ ...before, id: server.id, program: target });
    await this.#command(server, `start${target}`);
    await this.#finish(server, before);
  }

  /**
   * Apache does not lock its data directory, so only this wait keeps two programs from writing to it. If the others
   * find no leader without the stopped server, its old program is started again to restore the quorum.
   */
  async #awaitDown(server: PlannedServer, stopped: Program): Promise<void> {
    const restartAtMs = this.#ports.elapsedMs() + Math.min(ELECTION_MS_MAX, this.#options.timeoutMs / 2);
    await this.#rolling.until(`server ${server.id} is down and the others serve without it`, async (all) => {
      if (!isDown(this.#stateOf(server, all)))
        return [`${server.address} does not refuse connections. Check the stop command.`];
      const problems = readinessProblems(this.#plan, all, server.id);
      if (all.some(isServing) || this.#ports.elapsedMs() < restartAtMs) return problems;
      await this.#command(server, `start${stopped}`);
      throw new RolloutStoppedError(
        `The others have no leader, so ${stopped} was started again on server ${server.id}. ${problems.join(" ")}`,
      );
    });
  }

  async #finish(server: PlannedServer, before: Behaviour): Promise<void> {
    await this.#awaitMember(server);
    await this.#checkBehaviour(server, before);
    const state = this.#stateOf(server, await this.#rolling.awaitHealthy());
    if (programOf(state) !== this.#options.target)
      throw new RolloutStoppedError(
        `Server ${server.id} runs ${programOf(state)} again. Check the start command, and what else restarts it.`,
      );
    await this.#ports.writeStep(null);
    this.#ports.print(`Server ${server.id} runs ${programOf(state)} and is in sync.`);
  }

  /** A server that starts with the wrong zoo.cfg accepts writes that no other server sees, so it is stopped at once. */
  async #awaitMember(server: PlannedServer): Promise<void> {
    const states = await this.#rolling.until(`server ${server.id} serves`, (all) => {
      const own = this.#stateOf(server, all);
      return isServing(own) ? [] : [`It is ${own.role}.`];
    });
    const state = this.#stateOf(server, states);
    if (state.role !== "standalone") return;
    await this.#command(server, `stop${programOf(state)}`);
    throw new RolloutStoppedError(
      `Server ${server.id} started standalone, and was stopped again. Give it the zoo.cfg of the ensemble. If it has ` +
        "used the member's data directory, move version-2 aside: it may hold writes that the others do not have.",
    );
  }

  async #command(server: PlannedServer, name: CommandName): Promise<void> {
    this.#ports.print(`  $ ${server.commands[name]}`);
    const failure = await this.#ports.execute(server.commands[name]);
    if (failure !== undefined)
      throw new RolloutStoppedError(`The command ${name} of server ${server.id} ${failure}.`);
  }

  #serverOf(wanted: number | undefined): PlannedServer {
    const server = this.#plan.servers.find(({ id }) => id === wanted);
    if (server === undefined)
      throw new RolloutStoppedError(`step.json names server ${wanted}, which is not in the plan.`);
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
