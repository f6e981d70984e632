import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { makeDirectory } from "../../../storage/node-directory.ts";
import { EnsembleFiles, extraPath, settingsIn } from "../../../tools/apply/directory/ensemble-files.ts";
import {
  ADMIN,
  AUTHORITIES,
  CA_DAYS,
  CERTIFICATE_DAYS,
  CLIENT_CERTS,
  CONFIG_FILE,
  type EnsemblePlan,
  EXTRA_FILES,
  folderOf,
  HOST_SCRIPT,
  newHosts,
  type PlannedServer,
  pathsOf,
  QUORUM_CERTS,
  settingsOf,
  UPDATE_SCRIPT,
} from "../../../tools/apply/directory/ensemble-plan.ts";
import {
  hostFolder,
  IGNORE_FILE,
  issueCertificates,
  recordPlan,
  updateScript,
} from "../../../tools/apply/directory/host-folders.ts";
import { adminEnvironment, nextSteps } from "../../../tools/apply/directory/instructions.ts";
import { issuedIds, SETTINGS_FILE, savedPlan, savePlan } from "../../../tools/apply/directory/saved-plan.ts";
import {
  initialSettings,
  layoutSettings,
  NEW_ENSEMBLE_SETTINGS,
} from "../../../tools/apply/directory/server-files.ts";
import { CertificateFolders } from "../../../tools/certs/certificate-folders.ts";
import { CertsError } from "../../../tools/certs/certs-error.ts";
import { readIfThere } from "../../../tools/certs/private-files.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { withExitCode } from "./directory-errors.ts";
import { requireLoadedEnsemble } from "./loaded-ensemble.ts";

/** The flags of `menagerie init`. */
export interface InitFlags {
  readonly dir: string;
  readonly add?: boolean;
  readonly dataDir?: string;
  readonly backupTo?: string;
  readonly ports?: string;
}

/** What a directory may have before `init`, such as a checkout of the settings. */
const OPERATORS_FILES = [CONFIG_FILE, EXTRA_FILES, ".git", ".gitignore"];

/** The settings that the flags stand for. */
const FLAG_SETTINGS = [
  ["dataDir", "--data-dir", "dataDir"],
  ["backupTo", "--backup-to", "backup.to"],
  ["ports", "--ports", "secureClientPort"],
  ["ports", "--ports", "admin.serverPort"],
  ["ports", "--ports", "metricsProvider.httpsPort"],
] as const;

/** `menagerie init HOST...` @throws CliError */
export function init({ args, flags, variables, output }: Invocation<InitFlags>): number {
  const directory = resolve(flags.dir);
  try {
    output.out(flags.add ? addHosts(directory, args, variables) : create(directory, args, flags));
    return CliExit.ok;
  } catch (error) {
    if (!(error instanceof CertsError || (error instanceof Error && "syscall" in error)))
      throw withExitCode(error);
    throw new CliError(
      `Cannot write the ensemble in ${directory}: ${error.message}`,
      CliExit.badConfiguration,
    );
  }
}

function requireIgnoredKeys(directory: string): void {
  if (!/^\/?\*$/m.test(readIfThere(directory, ".gitignore") ?? IGNORE_FILE))
    throw new CliError(
      `Nothing was changed, because the .gitignore in ${directory} may let Git take the private keys. Delete it, or give it these lines:\n${IGNORE_FILE}`,
    );
}

/**
 * Each leader would write to its own disk, so no host would have all backups, and a lost host would take its own with it.
 * A single host needs a location too, because it can get peers later.
 */
function requireBackupLocation({ directory, hosts, backupTo }: EnsemblePlan): void {
  const isSet = (file: string): boolean =>
    settingsIn(readIfThere(directory, file), join(directory, file)).has("backup.to");
  if (backupTo !== null || isLoopback(hosts[0]!.name) || [CONFIG_FILE, extraPath(CONFIG_FILE)].some(isSet))
    return;
  throw new CliError(
    "Nothing was changed, because the backups need a location that outlasts a host. Add --backup-to with a directory that all hosts share, or with s3://bucket/prefix.",
  );
}

function create(directory: string, names: readonly string[], flags: InitFlags): string {
  const settings = settingsOf(flags);
  const plan: EnsemblePlan = {
    ...settings,
    directory,
    hosts: newHosts(names, []),
    joining: [],
    origin: "empty",
    isAdopted: false,
  };
  if (existsSync(directory) && readdirSync(directory).some((name) => !OPERATORS_FILES.includes(name))) {
    const advice = existsSync(join(directory, SETTINGS_FILE))
      ? "It manages an ensemble, and so does every copy of it: --add would add a voter to that one. For a separate ensemble, choose"
      : "Choose";
    throw new CliError(
      `${directory} is not empty, and nothing was changed. ${advice} another --dir.`,
      CliExit.failed,
      "EXISTS",
    );
  }
  requireIgnoredKeys(directory);
  requireBackupLocation(plan);
  requireNoData(plan, plan.hosts);
  const steps = nextSteps(plan, plan.hosts, false);
  const defaults = initialSettings(plan) + NEW_ENSEMBLE_SETTINGS;
  const files = new EnsembleFiles(plan, defaults);
  const notes = enforceFlags(plan, files, flags);
  writeFolders(directory, (staging) => {
    const [clients, quorum] = authoritiesIn(staging);
    clients.makeCa(AUTHORITIES[0].subject, CA_DAYS);
    quorum.makeCa(AUTHORITIES[1].subject, CA_DAYS);
    clients.make(ADMIN, "client", [], CERTIFICATE_DAYS);
    write(join(staging, SETTINGS_FILE), `${JSON.stringify(settings, null, 2)}\n`);
    write(join(staging, "admin.env"), adminEnvironment(plan));
    write(join(staging, UPDATE_SCRIPT), updateScript(plan));
    write(join(staging, "README.txt"), steps);
    for (const [name, text] of Object.entries({ [CONFIG_FILE]: defaults, ".gitignore": IGNORE_FILE }))
      if (!existsSync(join(directory, name))) write(join(staging, name), text);
    if (!existsSync(join(directory, EXTRA_FILES))) mkdirSync(join(staging, EXTRA_FILES), 0o700);
    savePlan({ ...plan, directory: staging });
    for (const host of plan.hosts) writeHost(plan, host, files, staging, staging, false);
  });
  if (notes.length > 0) files.save();
  return finished(plan, plan.hosts, [...notes, steps].join("\n"));
}

/** The settings that are there already may be a checkout of another ensemble's, so flags override them in `files`. */
function enforceFlags(plan: EnsemblePlan, files: EnsembleFiles, flags: InitFlags): string[] {
  const notes = new Set<string>();
  for (const host of plan.hosts) {
    const generated = settingsIn(layoutSettings(plan, host) + initialSettings(plan));
    for (const [name, flag, key] of FLAG_SETTINGS) {
      const value = generated.get(key);
      if (flags[name] === undefined || files.settingsOf(host).get(key) === value) continue;
      if (files.versionsOf(CONFIG_FILE, host).some((text) => settingsIn(text).has(key)))
        throw new CliError(
          `${flag} contradicts ${key} in ${files.placeOf(key, host)}, and nothing was changed. Remove one of them.`,
        );
      const path = extraPath(CONFIG_FILE, key === "dataDir" && isLoopback(host.name) ? host : undefined);
      files.edit(path, key, value);
      notes.add(`For ${flag}, ${path} now has ${key}=${value}, which overrides ${CONFIG_FILE}.\n`);
    }
  }
  return [...notes];
}

function addHosts(directory: string, names: readonly string[], variables: Variables): string {
  const saved = savedPlan(directory);
  if (saved === undefined)
    throw new CliError(
      `${directory} has no ensemble to add to. Name the directory that menagerie init wrote with --dir.`,
    );
  requireLoadedEnsemble(saved, variables);
  requireIgnoredKeys(directory);
  const issued = issuedIds(directory);
  const hosts = newHosts(names, saved.hosts, issued.at(-1)?.id);
  const plan = {
    ...saved,
    hosts: [...saved.hosts, ...hosts],
    joining: [...saved.joining, ...hosts.map(({ name }) => name)],
  };
  const foldersOf = (host: PlannedServer): string[] =>
    ["", CLIENT_CERTS, QUORUM_CERTS].map((parent) => join(directory, parent, folderOf(host)));
  // A removed member's name can be used again, with a new id and new keys. A folder on this machine has its data.
  const returning = hosts.filter(
    ({ name }) =>
      !isLoopback(name) &&
      (issued.some((each) => each.name === name) ||
        existsSync(join(directory, folderOf({ name }), HOST_SCRIPT))),
  );
  const taken = hosts
    .filter((host) => !returning.includes(host))
    .flatMap(foldersOf)
    .find((path) => existsSync(path));
  if (taken !== undefined)
    throw new CliError(`${taken} exists already, and nothing was changed.`, CliExit.failed, "EXISTS");
  requireNoData(plan, hosts);
  const files = new EnsembleFiles(plan);
  for (const authority of authoritiesIn(directory)) authority.names();
  for (const folder of returning.flatMap(foldersOf)) rmSync(folder, { recursive: true, force: true });
  writeFolders(directory, (staging) => {
    for (const host of hosts) writeHost(plan, host, files, directory, staging, true);
  });
  recordPlan(plan);
  return finished(plan, hosts, nextSteps(plan, hosts, true));
}

/** @param root the directory with the CAs */
function writeHost(
  plan: EnsemblePlan,
  host: PlannedServer,
  files: EnsembleFiles,
  root: string,
  staging: string,
  isAdded: boolean,
): void {
  const name = folderOf(host);
  for (const [file, text] of Object.entries(hostFolder(plan, host, files)))
    write(join(staging, name, file), Buffer.from(text, "latin1"));
  issueCertificates(root, host);
  for (const [at, authority] of authoritiesIn(root).entries())
    for (const [file, text] of Object.entries(authority.serverFiles(name)))
      write(join(staging, name, AUTHORITIES[at]!.folder, file), text);
  write(join(staging, name, "README.txt"), nextSteps(plan, [host], isAdded));
}

/** The data directories outside their folders of the servers on this machine, which need a `myid` too. */
function separateDataDirs(plan: EnsemblePlan, hosts: readonly PlannedServer[]): [PlannedServer, string][] {
  return hosts.flatMap((host) => {
    const { configDir, dataDir } = pathsOf(plan, host);
    return isLoopback(host.name) && dataDir !== configDir ? [[host, dataDir]] : [];
  });
}

function requireNoData(plan: EnsemblePlan, hosts: readonly PlannedServer[]): void {
  for (const [, dataDir] of separateDataDirs(plan, hosts))
    if (existsSync(dataDir) && readdirSync(dataDir).length > 0)
      throw new CliError(`${dataDir} is not empty, and nothing was changed.`, CliExit.failed, "EXISTS");
}

function finished(plan: EnsemblePlan, hosts: readonly PlannedServer[], steps: string): string {
  for (const [{ id }, dataDir] of separateDataDirs(plan, hosts)) write(join(dataDir, "myid"), `${id}\n`);
  return `Wrote ${hosts.map(folderOf).join(", ")} in ${plan.directory}.\n\n${steps}`;
}

/** Lets `fill` write into a private directory, and then moves its entries, so that a failure leaves none. */
function writeFolders(directory: string, fill: (staging: string) => void): void {
  makeDirectory(directory, 0o700);
  const staging = mkdtempSync(join(directory, ".new-"));
  try {
    fill(staging);
    for (const name of readdirSync(staging)) renameSync(join(staging, name), join(directory, name));
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

function authoritiesIn(root: string): [clients: CertificateFolders, quorum: CertificateFolders] {
  const nowMs = Date.now();
  return [
    new CertificateFolders(join(root, CLIENT_CERTS), nowMs),
    new CertificateFolders(join(root, QUORUM_CERTS), nowMs),
  ];
}

/** Only the owner may read anything here, and no file is replaced. */
function write(path: string, text: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, text, { mode: 0o600, flag: "wx", flush: true });
}
