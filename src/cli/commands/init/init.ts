import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { makeDirectory } from "../../../storage/node-directory.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import { CertificateFolders } from "../security/certs/certificate-folders.ts";
import { CertsError } from "../security/certs/certs-error.ts";
import {
  ADMIN,
  AUTHORITIES,
  CLIENT_CERTS,
  type EnsemblePlan,
  folderOf,
  newHosts,
  type PlannedServer,
  pathsOf,
  QUORUM_CERTS,
  type SharedSettings,
  settingsOf,
  UPDATE_SCRIPT,
} from "./ensemble-plan.ts";
import { adminEnvironment, installScript, nextSteps } from "./instructions.ts";
import { IDS, SETTINGS_FILE, savedPlan } from "./saved-plan.ts";
import { zooCfg } from "./server-files.ts";
import { serverUnit } from "./systemd-units.ts";
import { updateScript } from "./update-certificates.ts";

/** The flags of `menagerie init`. */
export interface InitFlags {
  readonly dir: string;
  readonly add?: boolean;
  readonly dataDir?: string;
  readonly backupTo?: string;
  readonly ports?: string;
}

const CA_DAYS = 3650;
const CERTIFICATE_DAYS = 365;

/** `menagerie init HOST...` @throws CliError */
export function init({ args, flags, output }: Invocation<InitFlags>): number {
  const directory = resolve(flags.dir);
  try {
    output.out(flags.add ? addHosts(directory, args) : create(directory, args, settingsOf(flags)));
    return CliExit.ok;
  } catch (error) {
    if (!(error instanceof CertsError || (error instanceof Error && "syscall" in error))) throw error;
    throw new CliError(
      `Cannot write the ensemble in ${directory}: ${error.message}`,
      CliExit.badConfiguration,
    );
  }
}

function create(directory: string, names: readonly string[], settings: SharedSettings): string {
  const plan = { ...settings, directory, hosts: newHosts(names, []) };
  if (existsSync(directory) && readdirSync(directory).length > 0) {
    const advice = existsSync(join(directory, SETTINGS_FILE)) ? "Add a host with --add, or choose" : "Choose";
    throw new CliError(
      `${directory} is not empty, and nothing was changed. ${advice} another --dir.`,
      CliExit.failed,
      "EXISTS",
    );
  }
  requireNoData(plan, plan.hosts);
  const steps = nextSteps(plan, plan.hosts, false);
  writeFolders(directory, (staging) => {
    const [clients, quorum] = authoritiesIn(staging);
    clients.makeCa("ZooKeeper clients", CA_DAYS);
    quorum.makeCa("ZooKeeper servers", CA_DAYS);
    clients.make(ADMIN, "client", [], CERTIFICATE_DAYS);
    write(join(staging, SETTINGS_FILE), `${JSON.stringify(settings, null, 2)}\n`);
    write(join(staging, "admin.env"), adminEnvironment(plan));
    write(join(staging, UPDATE_SCRIPT), updateScript(plan));
    write(join(staging, "README.txt"), steps);
    for (const host of plan.hosts) writeHost(plan, host, staging, staging, false);
  });
  return finished(plan, plan.hosts, steps);
}

function addHosts(directory: string, names: readonly string[]): string {
  const saved = savedPlan(directory);
  if (saved === undefined)
    throw new CliError(
      `${directory} has no ensemble to add to. Name the directory that menagerie init wrote with --dir.`,
    );
  const hosts = newHosts(names, saved.hosts);
  const plan = { ...saved, hosts: [...saved.hosts, ...hosts] };
  const taken = hosts
    .flatMap((host) =>
      ["", CLIENT_CERTS, QUORUM_CERTS].map((parent) => join(directory, parent, folderOf(host))),
    )
    .find((path) => existsSync(path));
  if (taken !== undefined)
    throw new CliError(`${taken} exists already, and nothing was changed.`, CliExit.failed, "EXISTS");
  requireNoData(plan, hosts);
  for (const authority of authoritiesIn(directory)) authority.names();
  writeFolders(directory, (staging) => {
    for (const host of hosts) writeHost(plan, host, directory, staging, true);
  });
  return finished(plan, hosts, nextSteps(plan, hosts, true));
}

/** @param root the directory with the CAs */
function writeHost(
  plan: EnsemblePlan,
  host: PlannedServer,
  root: string,
  staging: string,
  isAdded: boolean,
): void {
  const [name, isLocal] = [folderOf(host), isLoopback(host.name)];
  const [clients, quorum] = authoritiesIn(root);
  // Commands on the host itself use localhost. Between servers on one machine, connections come from that address.
  const withLoopback = [...new Set([host.name, "localhost", "127.0.0.1"])];
  clients.make(name, "server", withLoopback, CERTIFICATE_DAYS);
  quorum.make(name, "server", isLocal ? withLoopback : [host.name], CERTIFICATE_DAYS);
  for (const [at, authority] of [clients, quorum].entries())
    for (const [file, text] of Object.entries(authority.serverFiles(name)))
      write(join(staging, name, AUTHORITIES[at]!.folder, file), text);
  write(join(staging, name, "zoo.cfg"), zooCfg(plan, host, isAdded));
  write(join(staging, name, "myid"), `${host.id}\n`);
  write(join(staging, name, "zookeeper.service"), serverUnit(pathsOf(plan, host)));
  if (!isLocal) write(join(staging, name, "install.sh"), installScript(plan, host));
  write(join(staging, name, "README.txt"), nextSteps(plan, [host], isAdded));
  write(join(root, QUORUM_CERTS, IDS, String(host.id)), `${host.name}\n`);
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
function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, text, { mode: 0o600, flag: "wx", flush: true });
}
