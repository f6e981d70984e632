import { basename, dirname, resolve } from "node:path";
import { performance, sleep, wallMs } from "../../base/real-time.ts";
import { BadInputError } from "../../monitor/health/check.ts";
import { observeServers } from "../../monitor/health/examine-servers.ts";
import { memberAt } from "../../monitor/remote-member.ts";
import { isApache } from "../../monitor/server-state.ts";
import { acceptError } from "../../tools/differences/find-differences.ts";
import { readSetup } from "../../tools/differences/read-setup.ts";
import { isComparedKey, readEffectiveSettings } from "../../tools/migrate/effective-settings.ts";
import { makePlan } from "../../tools/migrate/make-plan.ts";
import { Migration, type RunOptions } from "../../tools/migrate/migration.ts";
import { type Commands, commandProblems, type OpenStep, type Plan } from "../../tools/migrate/plan.ts";
import { PlanDirectory } from "../../tools/migrate/plan-directory.ts";
import { planLines } from "../../tools/migrate/plan-text.ts";
import { rejectedClients } from "../../tools/migrate/rejected-clients.ts";
import { printable } from "../../tools/printable.ts";
import { RolloutStoppedError } from "../../tools/rollout/rolling-change.ts";
import { RolloutLock } from "../../tools/rollout/rollout-lock.ts";
import { serverPoolOf } from "../../tools/rollout/server-pool.ts";
import { CliError } from "../frame/cli-error.ts";
import type { Invocation } from "../frame/definition.ts";
import type { AdminFlags } from "../frame/flags.ts";
import { namedServers, reportBadInput, serversOf } from "../frame/members.ts";
import { printResult } from "../print/output.ts";
import { OperatorCommands } from "../process/operator-commands.ts";

/** The flags of `menagerie migrate plan`. */
export interface PlanFlags extends AdminFlags, Partial<Commands> {
  readonly configFile: readonly string[];
  readonly accept?: readonly string[];
  readonly out?: string;
}

/** The flags of `menagerie migrate run`. Times are in seconds. */
export interface RunFlags extends AdminFlags {
  readonly back?: boolean;
  readonly steps?: number;
  readonly timeout: number;
  readonly settle: number;
}

/** `menagerie migrate plan`: resolves with 0, or with 1 if the ensemble cannot be migrated as it is. */
export function migratePlan(invocation: Invocation<PlanFlags>): Promise<number> {
  const { args, flags, variables, output } = invocation;
  const servers = serversOf(args[0], flags, variables);
  return reportBadInput(output, async () => {
    // Only an explicit --admin is saved in the plan, because the reported addresses change as servers are replaced.
    const { named, client } = await namedServers(servers, flags, variables);
    const members = named.map((server) => memberAt(server, client));
    const { accept: accepted = [] } = flags;
    const mistake = acceptError(accepted.filter((name) => !isComparedKey(name)));
    if (mistake !== undefined) throw new BadInputError(mistake);
    const files = await Promise.all(
      flags.configFile.map((file) => readSetup(file, { variables, nowMs: wallMs() })),
    );
    const pool = serverPoolOf(members, client);
    // A read between the doctor's readings makes the write that tells a past digest mismatch from a present one.
    const observed = await observeServers(members, () =>
      Promise.all([pool.read(), sleep(1000)]).then(() => 1),
    );
    const states = await pool.read();
    const settings = await Promise.all(
      members.map(async (member, at) => ({
        ...(await readEffectiveSettings(member)),
        name: member.name,
        isApache: isApache(states[at]!),
      })),
    );
    const assessment = makePlan({ states, observed, settings, files, templates: flags, accepted });
    const hasSteps = observed.some((server) => isApache(server));
    const isPossible = assessment.blockers.length === 0;
    const ending = isPossible ? await save(assessment.plan, flags, hasSteps) : ["No plan was saved."];
    printResult(invocation, assessment, [...planLines(assessment, states), ...ending].map(printable));
    return isPossible ? 0 : 1;
  });
}

/** `menagerie migrate run`: resolves with 0, or with 1 if a check or a command has stopped it. */
export function migrateRun(invocation: Invocation<RunFlags>): Promise<number> {
  const { args, flags, variables, output } = invocation;
  const path = args[0]!;
  return reportBadInput(output, async () => {
    const directory = new PlanDirectory(resolve(basename(path) === "plan.json" ? dirname(path) : path));
    const plan = await directory.readPlan();
    const problems = commandProblems(plan);
    if (problems.length > 0) throw new BadInputError(problems.join(" "));
    const options = runOptions(flags);
    const print = (message: string, fields: object = { type: "progress" }): void =>
      printResult(invocation, { ...fields, message }, [printable(message)]);
    const addresses = plan.servers.map(({ address }) => address).join(",");
    // A plan holds no TLS flags, so this command takes them again.
    const { named, client } = await namedServers(addresses, { ...plan, ...flags }, variables);
    if (named.length !== plan.servers.length)
      throw new BadInputError("Each server in plan.json needs one address of its own.");
    const members = named.map((server) => memberAt(server, client));
    const ensembleLock = new RolloutLock(client, print);
    const migration = new Migration(plan, options, {
      ...serverPoolOf(members, client),
      print: (line) => print(line),
      execute: (command) => commands.run(command),
      rejectedClients: (address) => rejectedClients(address, client),
      readSettings: (address) =>
        readEffectiveSettings(members[plan.servers.findIndex((each) => each.address === address)]!),
      readStep: () => directory.readStep(),
      writeStep: (step) => directory.writeStep(step),
      lock: (servers, isRepair) => ensembleLock.acquire(servers, isRepair),
      elapsedMs: performance.now,
      sleep,
    });
    const lock = await directory.lock();
    const commands = new OperatorCommands(invocation, options.timeoutMs);
    try {
      const left = await migration.run();
      const { target } = options;
      const servers = plan.servers.length;
      print(`${servers - left} of ${servers} servers run ${target}, and all are healthy.`, {
        type: "done",
        target,
        servers,
        left,
      });
      return 0;
    } catch (error) {
      if (!(error instanceof RolloutStoppedError)) throw error;
      const lines = [`Stopped. ${error.message}`, ...nextSteps(path, plan, await directory.readStep())];
      throw new CliError(lines.map(printable).join("\n"), 1, "STOPPED");
    } finally {
      commands.close();
      await ensembleLock.release();
      await lock.release();
    }
  });
}

async function save(
  plan: Plan,
  { out, admin, clientConfiguration }: PlanFlags,
  hasSteps: boolean,
): Promise<string[]> {
  if (out === undefined)
    return hasSteps ? ["To have these steps taken for you, give the commands and --out. See --help."] : [];
  await new PlanDirectory(resolve(out)).create({
    ...plan,
    admin,
    clientConfiguration: clientConfiguration && resolve(clientConfiguration),
  });
  return [
    ...commandProblems(plan),
    `The plan is saved. Take a backup, then run: menagerie migrate run ${out}`,
  ];
}

function runOptions({ back, steps = Infinity, timeout, settle }: RunFlags): RunOptions {
  return {
    target: back ? "Apache" : "Menagerie",
    stepsMax: steps,
    timeoutMs: timeout * 1000,
    settleMs: settle * 1000,
  };
}

function nextSteps(path: string, plan: Plan, step: OpenStep | null): string[] {
  const steps = [
    `To go on to Menagerie, remove the cause and run: menagerie migrate run ${path}`,
    `To return all servers to Apache, run: menagerie migrate run ${path} --back`,
  ];
  const server = plan.servers.find(({ id }) => id === step?.id);
  if (server === undefined) return ["The migration has left no server stopped.", ...steps];
  return [
    `Server ${server.id} may be out of service. Stop no other server until it is back.`,
    ...steps,
    `To return only server ${server.id} by hand, run:`,
    `  ${server.commands[`stop${step!.program}`]}`,
    `  ${server.commands.startApache}`,
  ];
}
