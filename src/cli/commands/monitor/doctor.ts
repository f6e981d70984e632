import { existsSync, statSync } from "node:fs";
import { sleep } from "../../../base/real-time.ts";
import { formatAddress } from "../../../client/connect-string.ts";
import { BadInputError, type Examination, runChecks } from "../../../monitor/health/check.ts";
import { examineServers, observeServers } from "../../../monitor/health/examine-servers.ts";
import type { ServerFacts } from "../../../monitor/health/server-checks.ts";
import { isHidden } from "../../../monitor/health-rules.ts";
import { isApache } from "../../../monitor/server-state.ts";
import {
  type DifferenceReport,
  differencesBeyondStart,
  findDifferences,
} from "../../../tools/differences/find-differences.ts";
import { serverSetup } from "../../../tools/differences/setup.ts";
import { ALL_CHECKS } from "../../../tools/doctor/catalogue.ts";
import { examineConfig } from "../../../tools/doctor/config/examine-config.ts";
import { examineData } from "../../../tools/doctor/data/examine-data.ts";
import { type HostMachine, THIS_MACHINE } from "../../../tools/doctor/machine.ts";
import { MIGRATION_CHECKS } from "../../../tools/doctor/migration-checks.ts";
import { type ReportOptions, reportOf } from "../../../tools/doctor/report.ts";
import { examineRules } from "../../../tools/doctor/rule-checks.ts";
import { formatTable } from "../../../tools/table.ts";
import { CliError } from "../../frame/cli-error.ts";
import { connectOptionsOf, serverOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { AdminFlags } from "../../frame/flags.ts";
import { accessEnsemble, addressesOf, reportBadInput } from "../../frame/members.ts";
import { inspectHost, type Variables } from "../../installation/script-environment.ts";
import { printResult } from "../../print/output.ts";
import { stepProgress } from "../../print/step-progress.ts";

/** The flags of `menagerie doctor`. */
export interface DoctorFlags extends AdminFlags, ReportOptions {
  readonly seconds: number;
  readonly dataDir?: string;
  readonly dataLogDir?: string;
  readonly data: boolean;
  readonly list?: boolean;
  /** Whether the exit code also covers the members that the target does not name. */
  readonly cluster?: boolean;
}

const TARGETS = "Name a zoo.cfg, a data directory, or servers with their ports, such as zk1:2181,zk2:2181.";

/** `menagerie doctor`: prints the findings, and resolves with the exit code. */
export function doctor(invocation: Invocation<DoctorFlags>): Promise<number> {
  const { args, flags, variables, output } = invocation;
  const target = doctorTarget(args[0], flags, variables);
  return reportBadInput(output, async () => {
    if (flags.list) return listChecks(invocation);
    const unknown = flags.ignore.find((name) => !ALL_CHECKS.some(({ id }) => id === name));
    if (unknown !== undefined)
      throw new BadInputError(`--ignore: there is no check "${unknown}". --list shows all checks.`);
    const bar = await stepProgress();
    const machine = { ...THIS_MACHINE, onStep: (step: string) => bar.update(step) };
    bar.update("Examining");
    const examination = await examine(target, invocation, machine).finally(() => bar.end());
    const { text, exitCode } = reportOf(target, examination, flags);
    output.out(text);
    return exitCode;
  });
}

/** What `doctor` examines. A host without a port counts only in `--server`, so that a mistyped file is not looked up. */
export function doctorTarget(
  argument: string | undefined,
  flags: Pick<DoctorFlags, "dataDir" | "server">,
  variables: Variables,
): string {
  if ([argument, flags.dataDir, flags.server].filter((each) => each !== undefined).length > 1)
    throw new CliError("Name one target: an argument, --server or --data-dir.", 3);
  const provided = argument ?? flags.dataDir;
  if (provided !== undefined && (provided !== "localhost" || existsSync(provided))) return provided;
  try {
    return addressesOf(provided ?? serverOf(flags, variables))
      .map(formatAddress)
      .join(",");
  } catch (error) {
    throw error instanceof CliError ? new CliError(error.message, 3) : error;
  }
}

async function examine(
  target: string,
  { args, flags, variables, output }: Invocation<DoctorFlags>,
  machine: HostMachine,
): Promise<Examination> {
  // The port is required, so that a mistyped file name is never looked up as a host.
  const isServers = /^[^/\\]+:\d+(\/.*)?$/.test(target) && machine.stat(target) === undefined;
  const stats = isServers ? undefined : statSync(target, { throwIfNoEntry: false });
  if (stats?.isDirectory())
    return examineData(
      { dataDir: target, dataLogDir: flags.dataLogDir ?? target, config: undefined },
      machine,
    );
  if (!isServers && !stats?.isFile())
    throw new BadInputError(`${target} is not a file or a directory. ${TARGETS}`);
  if (flags.dataLogDir !== undefined)
    throw new BadInputError("--data-log-dir applies only to a data directory. Leave it out.");
  if (isServers) {
    const login = () => connectOptionsOf(flags, variables);
    const { ensemble } = await accessEnsemble(target, flags, variables, { warn: output.err, login });
    const servers = await observeServers(await ensemble.all(), () =>
      sleep(flags.seconds * 1000).then(() => flags.seconds),
    ).finally(() => ensemble.close());
    const named = servers.slice(0, ensemble.named.length);
    const isLocal = servers.every(({ address }) => /^(localhost|127[.\d]+):/.test(address));
    // If the command line names no server, the exit code covers an ensemble on this machine.
    const coversAll = flags.cluster || (isLocal && (args[0] ?? flags.server ?? flags.admin) === undefined);
    const isProbe = !coversAll && named.length < servers.length;
    const live = examineLive(servers);
    const rules = await examineRules(servers, login);
    return {
      ...live,
      findings: [...live.findings, ...rules.findings],
      gaps: [...live.gaps, ...rules.gaps],
      ...(isProbe && { ofTarget: examineLive(named).findings }),
      ...(flags.cluster && servers.some((server) => isHidden(server, servers)) && { isIncomplete: true }),
    };
  }
  if (/(^|[\\/])(log|snapshot)\.[0-9a-f]+(\.\w+)?$/.test(target))
    throw new BadInputError(`${target} is a data file. Name its directory.`);
  const { environment, flags: serverFlags } = inspectHost(target, variables);
  const examination = await examineConfig(target, { flags: serverFlags, withData: flags.data }, machine);
  if (examination.isNew) return examination;
  return withDifferences(
    examination,
    await differencesBeyondStart(target, { variables, environment, nowMs: machine.nowMs() }),
  );
}

function examineLive(servers: readonly ServerFacts[]): Examination {
  const found = servers
    .filter((server) => isApache(server))
    .flatMap((server) =>
      findDifferences(serverSetup(server)).map((each) => ({ ...each, text: `${server.name}: ${each.text}` })),
    );
  return withDifferences(examineServers(servers), { found, gaps: [] });
}

function withDifferences({ findings, gaps }: Examination, report: DifferenceReport): Examination {
  return {
    findings: [...findings, ...runChecks(MIGRATION_CHECKS, report.found)],
    gaps: [...gaps, ...report.gaps],
  };
}

function listChecks(invocation: Invocation<DoctorFlags>): number {
  const checks = ALL_CHECKS.map(({ id, level, when, meaning, fix }) => ({
    id,
    level,
    when,
    meaning,
    remedy: fix,
  }));
  printResult(invocation, { checks }, formatTable(checks.map(({ id, level, when }) => [id, level, when])));
  return 0;
}
