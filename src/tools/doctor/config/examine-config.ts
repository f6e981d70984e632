import { readdir, readFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { Config } from "../../../config/config.ts";
import { ConfigError, describeProblem } from "../../../config/config-error.ts";
import { fullPath } from "../../../config/full-path.ts";
import { loadConfig, loadSettings } from "../../../config/load.ts";
import { type Examination, forEachNamed, runChecks } from "../../../monitor/health/check.ts";
import { MEMBERSHIP_CHECKS } from "../../../monitor/health/membership-checks.ts";
import { SECURITY_CHECKS } from "../../../monitor/health/security-checks.ts";
import { SETTING_CHECKS } from "../../../monitor/health/setting-checks.ts";
import { SILENT_LOG } from "../../../server/start-server.ts";
import { checkStart } from "../../../server/startup/check-start.ts";
import { ServerFailure } from "../../../server/startup/exit-code.ts";
import { loopbackProblem } from "../../../server/startup/loopback-name.ts";
import { examineData } from "../data/examine-data.ts";
import type { HostMachine } from "../machine.ts";
import { CERTIFICATE_CHECKS } from "./certificate-checks.ts";
import { HOST_CHECKS, type HostFacts } from "./host-checks.ts";
import { LOAD_CHECKS, type LoadFacts } from "./load-checks.ts";
import { readCertificates } from "./read-certificates.ts";

/** How to examine a configuration. */
export interface ConfigOptions {
  /** The flags in `SERVER_JVMFLAGS` and `JVMFLAGS`. */
  readonly flags: readonly string[];
  /** Whether to also examine the data directories that the file names. */
  readonly withData: boolean;
}

/** Examines a zoo.cfg and the files that it names. It changes nothing and contacts no server. */
export async function examineConfig(
  file: string,
  options: ConfigOptions,
  machine: HostMachine,
): Promise<Examination> {
  const { config, ...messages } = await load(fullPath(file), options.flags);
  const findings = runChecks(LOAD_CHECKS, messages);
  if (config === undefined)
    return { findings, gaps: ["the settings and the data, until the file can be loaded."] };
  const { membership, isDistributed, oraclePath } = config.ensemble;
  findings.push(
    ...runChecks(HOST_CHECKS, await hostFacts(fullPath(file), config, machine)),
    ...runChecks(forEachNamed(CERTIFICATE_CHECKS), await readCertificates(config, machine.nowMs())),
    ...runChecks([...SETTING_CHECKS, ...SECURITY_CHECKS], config),
  );
  if (isDistributed && membership !== null) {
    const facts = { membership, ownId: config.files.serverId, hasOracle: oraclePath !== null };
    findings.push(...runChecks(MEMBERSHIP_CHECKS, facts));
  }
  const origin = config.admin.initialAdministrator === null ? {} : { isNew: true };
  if (!options.withData) return { findings, gaps: [], ...origin };
  const data = await examineData({ ...config.files, config }, machine);
  return { findings: [...findings, ...data.findings], gaps: data.gaps, ...origin };
}

/** Does what `menagerie check` does, and keeps the messages. */
async function load(
  file: string,
  flags: readonly string[],
): Promise<LoadFacts & { config: Config | undefined }> {
  let config: Config | undefined;
  let rejections: LoadFacts["rejections"] = [];
  try {
    config = loadConfig(file, flags);
    await checkStart(config, SILENT_LOG);
  } catch (error) {
    if (!(error instanceof ConfigError || error instanceof ServerFailure)) throw error;
    const source = error.cause instanceof ConfigError ? error.cause : error;
    rejections =
      source instanceof ConfigError
        ? source.problems.map((problem) => ({ code: problem.code, message: describeProblem(problem) }))
        : [source];
  }
  const notices = (config?.notices ?? []).filter(({ level, key }) => level !== "info" || key !== undefined);
  return { config, rejections, notices };
}

async function hostFacts(file: string, config: Config, machine: HostMachine): Promise<HostFacts> {
  const servers = config.ensemble.membership?.servers ?? [];
  const hosts = servers.flatMap(({ addresses }) => addresses.map(({ host }) => host));
  const resolved = await Promise.all(hosts.map((host) => machine.addressesOf(host)));
  return {
    file,
    config,
    machine,
    bytes: await readFile(file),
    settings: loadSettings(file),
    siblings: await readdir(dirname(file)).catch(() => []),
    unresolvedHosts: hosts.filter((_, at) => resolved[at]!.length === 0),
    loopbackProblem: await loopbackProblem(
      config,
      async (host) => resolved[hosts.indexOf(host)] ?? machine.addressesOf(host),
    ),
  };
}
