import type { Level } from "../../monitor/health/check.ts";
import { examineServers } from "../../monitor/health/examine-servers.ts";
import { votingText } from "../../monitor/health/membership-checks.ts";
import type { ServerFacts } from "../../monitor/health/server-checks.ts";
import { isApache, type ServerReport } from "../../monitor/server-state.ts";
import { type Setup, serverSetup, setupOf } from "../differences/setup.ts";
import { fillTemplate } from "../rollout/command-template.ts";
import { type Compatibility, compatibilityOf } from "./compatibility.ts";
import { isComparedKey, plannedSettings } from "./effective-settings.ts";
import { COMMAND_FLAGS, type CommandName, type Commands, type Plan } from "./plan.ts";
import { readinessProblems } from "./readiness.ts";
import { type RunningSettings, settingsVerdict } from "./settings-verdict.ts";

/** What a plan is made from. */
export interface PlanSources {
  readonly states: readonly ServerReport[];
  /** The doctor's readings of the same servers. */
  readonly observed: readonly ServerFacts[];
  readonly settings: readonly RunningSettings[];
  /** Copies of their zoo.cfg files, with the files around them. */
  readonly files: readonly Setup[];
  /** The differences and settings whose loss the operator accepts. */
  readonly accepted?: readonly string[];
  /** Commands with the placeholders {id}, {host} and {port}. */
  readonly templates: Partial<Commands>;
}

/** A plan, and the objections to it. */
export interface Assessment extends Compatibility {
  readonly plan: Plan;
}

/** Decides whether an ensemble can be migrated without downtime, and fills in the commands for each member. */
export function makePlan({
  states,
  observed,
  settings,
  files,
  templates,
  accepted = [],
}: PlanSources): Assessment {
  const membership = states.find((state) => state.membership !== undefined)?.membership;
  const plan: Plan = {
    format: 1,
    membership: membership === undefined ? "" : votingText(membership),
    servers: states.map(({ serverId: id = -1, address }) => ({
      id,
      address,
      commands: commandsFor(id, address, templates),
    })),
    accepted: accepted.filter(isComparedKey),
  };
  const apache = observed.filter((server) => isApache(server));
  const ensemble = { ...setupOf(new Map()), epoch: Math.max(0, ...states.map(({ epoch = 0 }) => epoch)) };
  const verdicts = [ensemble, ...apache.map(serverSetup), ...files].map((setup) =>
    compatibilityOf(setup, accepted),
  );
  verdicts.push(settingsVerdict(settings, files.map(plannedSettings), accepted));
  const { findings } = examineServers(observed);
  const found = (wanted: Level): string[] =>
    findings
      .filter(({ level }) => level === wanted)
      .map(({ id, problems }) => `The doctor reports ${id}: ${problems.join(" ")}`);
  const blockers = [
    ...readinessProblems(plan, states),
    ...found("error"),
    ...verdicts.flatMap((each) => each.blockers),
  ];
  const notes = [
    ...verdicts.flatMap((each) => each.notes),
    ...found("warning"),
    ...sourceNotes(apache, files),
  ];
  return { plan, blockers: [...new Set(blockers)], notes: [...new Set(notes)] };
}

function* sourceNotes(apache: readonly ServerFacts[], files: readonly Setup[]): Iterable<string> {
  if (apache.length === 0) return;
  if (files.length === 0)
    yield "Servers do not report all settings, nor their Java agents, JAAS files and certificates. Name a copy of zoo.cfg with --config to have it read.";
  yield "Menagerie has no JMX, and starts its AdminServer only with admin.enableServer=true. Check your monitoring.";
}

function commandsFor(id: number, address: string, templates: Partial<Commands>): Commands {
  const fill = (name: CommandName): string =>
    fillTemplate(templates[name] ?? "", id, address, COMMAND_FLAGS[name]);
  return Object.fromEntries(
    Object.keys(COMMAND_FLAGS).map((name) => [name, fill(name as CommandName)]),
  ) as Commands;
}
