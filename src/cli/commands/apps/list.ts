import { type Configuration, checkConfigurations } from "../../../applications/configurations.ts";
import { formatGauges } from "../../../applications/gauges.ts";
import { searchApplications } from "../../../applications/search.ts";
import { type Threshold, unmatchedThresholds } from "../../../applications/thresholds.ts";
import type { Application, Coverage } from "../../../applications/types.ts";
import {
  activityOf,
  findingsOf,
  gapsOf,
  KIND_NAMES,
  problemsFirst,
  stateOf,
  verdictOf,
} from "../../../applications/wording.ts";
import { wallMs } from "../../../base/real-time.ts";
import type { ConnectOptions } from "../../../client/options.ts";
import { printable } from "../../../tools/printable.ts";
import { formatTable } from "../../../tools/table.ts";
import { NOT_EXAMINED } from "../../definitions/monitor.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { commandHint } from "../../frame/command-hint.ts";
import { serverOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { menagerieError } from "../../frame/wording.ts";
import { withSession } from "../../session/with-session.ts";
import { validateInProcess } from "../../views/schema-check.ts";
import { jsonLine } from "../../views/view-context.ts";
import { configurationRow, configurationVerdict } from "./configuration-lines.ts";
import { sharesRoot, writeGauges } from "./gauge-file.ts";

export interface AppsFlags extends SessionFlags {
  readonly searchLimit?: number;
  readonly registry?: readonly string[];
  readonly warnWaiting?: readonly Threshold[];
  readonly warnTaken?: readonly Threshold[];
  readonly warnLastRun?: readonly Threshold[];
  readonly ensemble?: string;
  readonly prometheus?: boolean;
  readonly prometheusFile?: string;
}

/** Apache's servers list all children in one reply. */
export const READER_OPTIONS: ConnectOptions = { replyBytesMax: 64 * 1024 * 1024 };

interface Result {
  readonly applications: readonly Application[];
  readonly configurations: readonly Configuration[];
  readonly coverage: Coverage;
  /** About the thresholds. */
  readonly warnings: readonly string[];
}

/** `menagerie apps`. */
export async function listApplications(invocation: Invocation<AppsFlags>): Promise<number> {
  const { args, flags, output } = invocation;
  const root = args[0]!;
  const publish = async (
    found: Pick<Result, "applications" | "configurations">,
    isComplete: boolean,
  ): Promise<void> => {
    const ensemble = await ensembleOf(root, invocation);
    const text = formatGauges({ root, ensemble, timeMs: wallMs(), isComplete, ...found });
    if (flags.prometheus) output.out(text);
    if (flags.prometheusFile !== undefined) await writeGauges(flags.prometheusFile, text);
  };
  const result = await search(root, invocation).catch(async (error) => {
    // The gauges of an earlier search must not go on reporting that all is well.
    await publish({ applications: [], configurations: [] }, false);
    const known = error instanceof CliError ? error : menagerieError(error);
    // The exit code 1 means that an application has a problem.
    throw known?.exitCode === CliExit.failed
      ? new CliError(known.message, NOT_EXAMINED, known.code)
      : (known ?? error);
  });
  const { applications, configurations, coverage, warnings } = result;
  await publish(result, coverage.isComplete);
  const hasProblems =
    applications.some(({ problems }) => problems.length > 0) ||
    configurations.some(({ problem }) => problem !== null);
  if (flags.json) {
    const { isComplete, denied, cutShort } = coverage;
    const healthy = isComplete && !hasProblems;
    const states = applications.map((each) => ({ state: stateOf(each).toLowerCase(), ...each }));
    output.out(
      `${jsonLine({ root, timeMs: wallMs(), healthy, isComplete, denied, cutShort, warnings, applications: states, configurations })}\n`,
    );
  } else if (flags.prometheus)
    for (const line of [...gapsOf(coverage), ...warnings.map(warningLine)])
      output.err(`${printable(line)}\n`);
  else output.out(`${linesOf(result, flags).join("\n")}\n`);
  if (hasProblems) return CliExit.failed;
  return coverage.isComplete ? CliExit.ok : NOT_EXAMINED;
}

async function search(root: string, invocation: Invocation<AppsFlags>): Promise<Result> {
  const { searchLimit: searchedMax, registry: registries = [] } = invocation.flags;
  const { warnWaiting: waiting, warnTaken: taken, warnLastRun: lastRun } = invocation.flags;
  // The schema of the root lies outside the search.
  const configured = new Set([root]);
  const onConfiguration = (path: string): void => void configured.add(path);
  const options = { searchedMax, registries, onConfiguration, thresholds: { waiting, taken, lastRun } };
  for (const path of [root, ...registries]) checkPath(path);
  const found: Application[] = [];
  let configurations: Configuration[] = [];
  let coverage: Coverage | undefined;
  await withSession(
    invocation,
    async ({ client, signal, checkClock }) => {
      await checkClock({ changesData: false });
      for await (const step of searchApplications(client, root, { ...options, signal })) {
        for (const application of step.applications) found.push(application);
        coverage = step.coverage;
      }
      configurations = await checkConfigurations(client, configured, validateInProcess, signal);
    },
    READER_OPTIONS,
  );
  const warnings = unmatchedThresholds(options.thresholds, found);
  return { applications: problemsFirst(found), configurations, coverage: coverage!, warnings };
}

function warningLine(text: string): string {
  return `Warning: ${text}.`;
}

/** A new label ends every series, which alerts take for vanished services. So it has a default only where it is needed. */
async function ensembleOf(
  root: string,
  { flags, variables }: Invocation<AppsFlags>,
): Promise<string | undefined> {
  if (flags.ensemble !== undefined || flags.prometheusFile === undefined) return flags.ensemble;
  return (await sharesRoot(flags.prometheusFile, root)) ? serverOf(flags, variables) : undefined;
}

function linesOf({ applications, configurations, coverage, warnings }: Result, flags: AppsFlags): string[] {
  const nowMs = wallMs();
  const rows = applications.map((each) =>
    [
      stateOf(each),
      KIND_NAMES[each.kind],
      each.path,
      [...findingsOf(each), activityOf(each, nowMs)].filter(Boolean).join(". "),
    ].map(printable),
  );
  for (const each of configurations) rows.push(configurationRow(each).map(printable));
  rows.sort(([a], [b]) => +(b === "Problem") - +(a === "Problem"));
  const table =
    rows.length === 0 ? [] : [...formatTable([["STATE", "KIND", "PATH", "DETAILS"], ...rows]), ""];
  const queue = applications.find((each) => each.kind === "queue" && each.deadLetters > 0);
  const notes = [
    `${verdictOf(applications, coverage, warnings.length)}.`,
    ...configurationVerdict(configurations),
    ...warnings.map(warningLine),
    ...gapsOf(coverage),
  ];
  if (coverage.cutShort.count > 0) notes.push("Give the path of your applications, or raise --search-limit.");
  if (coverage.denied.count > 0)
    notes.push("Pass credentials with --auth-file, or give a path that you may read.");
  if (queue !== undefined)
    notes.push(commandHint("To see dead letters", ["apps", "dead", queue.path], flags));
  return [...table, ...notes.map(printable)];
}
