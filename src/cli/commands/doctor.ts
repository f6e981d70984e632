import { statSync } from "node:fs";
import { sleep } from "../../base/real-time.ts";
import { formatTable } from "../../base/table.ts";
import { splitFlags } from "../../config/settings.ts";
import { isApache } from "../../monitor/server-state.ts";
import {
  type DifferenceReport,
  differencesBeyondStart,
  findDifferences,
} from "../../tools/differences/find-differences.ts";
import { serverSetup } from "../../tools/differences/setup.ts";
import { ALL_CHECKS } from "../../tools/doctor/catalogue.ts";
import { BadInputError, type Examination, runChecks } from "../../tools/doctor/check.ts";
import { examineConfig } from "../../tools/doctor/config/examine-config.ts";
import { examineData } from "../../tools/doctor/data/examine-data.ts";
import { examineServers, observeServers } from "../../tools/doctor/live/examine-servers.ts";
import type { ServerFacts } from "../../tools/doctor/live/server-checks.ts";
import { type HostMachine, THIS_MACHINE } from "../../tools/doctor/machine.ts";
import { MIGRATION_CHECKS } from "../../tools/doctor/migration-checks.ts";
import { type ReportOptions, reportOf } from "../../tools/doctor/report.ts";
import type { Output } from "../output.ts";
import { stepProgress } from "../print/step-progress.ts";
import type { Variables } from "../script-environment.ts";
import { type AccessOptions, accessEnsemble, reportBadInput } from "../server-access.ts";

/** The options of `menagerie doctor`. */
export interface DoctorOptions extends AccessOptions, ReportOptions {
  readonly seconds: number;
  readonly dataLogDir?: string;
  readonly data: boolean;
  readonly list?: boolean;
  /** Whether the exit code also covers the members that the target does not name. */
  readonly cluster?: boolean;
  /** Whether the command line names the servers. If not, the exit code covers an ensemble on this machine. */
  readonly isNamed?: boolean;
}

const TARGETS = "Name a zoo.cfg, a data directory, or servers with their ports, such as zk1:2181,zk2:2181.";

/** `menagerie doctor`: prints the findings, and resolves with the exit code. */
export function doctor(
  target: string | undefined,
  options: DoctorOptions,
  variables: Variables,
  output: Output,
): Promise<number> {
  return reportBadInput(output, async () => {
    if (options.list) return listChecks(options, output);
    if (target === undefined) throw new BadInputError(TARGETS);
    const unknown = options.ignore.find((name) => !ALL_CHECKS.some(({ id }) => id === name));
    if (unknown !== undefined)
      throw new BadInputError(`--ignore: there is no check "${unknown}". --list shows all checks.`);
    const bar = await stepProgress();
    const machine = { ...THIS_MACHINE, onStep: (step: string) => bar.update(step) };
    bar.update("Examining");
    const examination = await examine(target, options, variables, machine).finally(() => bar.end());
    const { text, exitCode } = reportOf(target, examination, options);
    output.out(text);
    return exitCode;
  });
}

async function examine(
  target: string,
  options: DoctorOptions,
  variables: Variables,
  machine: HostMachine,
): Promise<Examination> {
  // The port is required, so that a mistyped file name is never looked up as a host.
  const isServers = /^[^/\\]+:\d+(\/.*)?$/.test(target) && machine.stat(target) === undefined;
  const stats = isServers ? undefined : statSync(target, { throwIfNoEntry: false });
  if (stats?.isDirectory())
    return examineData(
      { dataDir: target, dataLogDir: options.dataLogDir ?? target, config: undefined },
      machine,
    );
  if (!isServers && !stats?.isFile())
    throw new BadInputError(`${target} is not a file or a directory. ${TARGETS}`);
  if (options.dataLogDir !== undefined)
    throw new BadInputError("--data-log-dir applies only to a data directory. Leave it out.");
  if (isServers) {
    const { ensemble } = await accessEnsemble(target, options, variables);
    const servers = await observeServers(await ensemble.all(), () =>
      sleep(options.seconds * 1000).then(() => options.seconds),
    );
    const named = servers.slice(0, ensemble.named.length);
    const isLocal = servers.every(({ address }) => /^(localhost|127[.\d]+):/.test(address));
    const coversAll = options.cluster || (options.isNamed === false && isLocal);
    const isProbe = !coversAll && named.length < servers.length;
    return { ...examineLive(servers), ...(isProbe && { ofTarget: examineLive(named).findings }) };
  }
  if (/(^|[\\/])(log|snapshot)\.[0-9a-f]+(\.\w+)?$/.test(target))
    throw new BadInputError(`${target} is a data file. Name its directory.`);
  const flags = [variables.SERVER_JVMFLAGS, variables.JVMFLAGS].flatMap(splitFlags);
  const examination = await examineConfig(target, { flags, withData: options.data }, machine);
  if (examination.isNew) return examination;
  return withDifferences(
    examination,
    await differencesBeyondStart(target, { variables, nowMs: machine.nowMs() }),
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

function listChecks({ json }: DoctorOptions, output: Output): number {
  const checks = ALL_CHECKS.map(({ id, level, when, meaning, fix }) => ({
    id,
    level,
    when,
    meaning,
    remedy: fix,
  }));
  const lines = json
    ? [JSON.stringify({ checks })]
    : formatTable(checks.map(({ id, level, when }) => [id, level, when]));
  output.out(`${lines.join("\n")}\n`);
  return 0;
}
