import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { replaceSettings } from "../../../server/ensemble/static-config-edit.ts";
import { makeDirectory } from "../../../storage/node-directory.ts";
import { pemBlocks } from "../../../transport/tls/stores/pem.ts";
import { CertificateFolders } from "../../certs/certificate-folders.ts";
import { CA_FOLDER } from "../../certs/file-names.ts";
import { replaceFiles } from "../../certs/private-files.ts";
import { hostScript } from "../script/host-script.ts";
import updateCertsScript from "../script/update-certs.sh";
import { type EnsembleFiles, type HostFiles, isMembershipKey, writeFiles } from "./ensemble-files.ts";
import {
  AUTHORITIES,
  CERTIFICATE_DAYS,
  CLIENT_CERTS,
  CONFIG_FILE,
  type EnsemblePlan,
  folderOf,
  HOST_SCRIPT,
  type PlannedServer,
  pathsOf,
  UPDATE_SCRIPT,
} from "./ensemble-plan.ts";
import { applyCommand, refreshedEnvironment } from "./instructions.ts";
import { issuedIds, savePlan } from "./saved-plan.ts";
import { firstMembers, revocationSetting } from "./server-files.ts";

/** The .gitignore of the operator's directory. */
export const IGNORE_FILE = `# Everything else has keys or secrets, or is derived.\n/*\n!/.gitignore\n!/${CONFIG_FILE}\n`;

/** In the folder of a remote host: the names of its generated files. Any other file there may be the only copy. */
const MANIFEST = ".generated";

/** Gives a host the certificates that it lacks. @param root the directory with the CAs */
export function issueCertificates(root: string, host: PlannedServer): void {
  // Commands on the host itself use localhost. Between servers on one machine, connections come from that address.
  const withLoopback = [...new Set([host.name, "localhost", "127.0.0.1"])];
  for (const { source } of AUTHORITIES) {
    const authority = new CertificateFolders(join(root, source), Date.now());
    const names = source === CLIENT_CERTS || isLoopback(host.name) ? withLoopback : [host.name];
    if (!authority.has(folderOf(host))) authority.make(folderOf(host), "server", names, CERTIFICATE_DAYS);
  }
}

/** The folder from which a host can be installed without `apply`, apart from its certificates. */
export function hostFolder(plan: EnsemblePlan, host: PlannedServer, files: EnsembleFiles): HostFiles {
  const generated = { ...files.of(host, firstMembers(plan, host)), myid: `${host.id}\n` };
  if (isLoopback(host.name)) return generated;
  return {
    [MANIFEST]: `${Object.keys(generated).join("\n")}\n`,
    ...generated,
    [HOST_SCRIPT]: folderScript(plan, host),
  };
}

/** Writes a {@link hostFolder}, and removes the files that only its previous version had. */
export function rewriteHostFolder(folder: string, files: HostFiles): void {
  if (existsSync(join(folder, MANIFEST))) {
    const previous = readFileSync(join(folder, MANIFEST), "utf8").split("\n");
    for (const name of readdirSync(folder))
      if (previous.includes(name) && !Object.hasOwn(files, name)) rmSync(join(folder, name));
  }
  writeFiles(folder, files);
}

/** Nobody learns when a folder has been installed, so its script asks the other hosts before it creates an ensemble. */
function folderScript(plan: EnsemblePlan, host: PlannedServer): string {
  return hostScript(
    plan,
    host,
    plan.origin === "empty" && !plan.joining.includes(host.name) ? "empty" : null,
  );
}

/** The directories of earlier releases have keys, but no .gitignore. */
export function ignoreSecrets({ directory }: EnsemblePlan): void {
  if (!existsSync(join(directory, ".gitignore"))) writeFiles(directory, { ".gitignore": IGNORE_FILE });
}

/** Saves a plan, and updates what is derived from its members: admin.env, and the folders of remote hosts. */
export function recordPlan(plan: EnsemblePlan): void {
  const { directory } = plan;
  const edit = (folder: string, name: string, change: (bytes: Buffer) => string | Buffer): void => {
    if (!existsSync(join(folder, name))) return;
    writeFiles(folder, { [name]: Buffer.from(change(readFileSync(join(folder, name)))).toString("latin1") });
  };
  ignoreSecrets(plan);
  savePlan(plan);
  edit(directory, "admin.env", (bytes) => refreshedEnvironment(`${bytes}`, plan));
  writeFiles(directory, { [UPDATE_SCRIPT]: updateScript(plan) });
  // The folder of a removed member must not create an ensemble either.
  const everybody = new Map([...issuedIds(directory), ...plan.hosts].map((host) => [host.name, host]));
  for (const host of everybody.values()) {
    const folder = join(directory, folderOf(host));
    if (isLoopback(host.name) || !existsSync(folder)) continue;
    writeFiles(folder, { [HOST_SCRIPT]: folderScript(plan, host) });
    edit(folder, CONFIG_FILE, (bytes) => replaceSettings(bytes, isMembershipKey, firstMembers(plan, host)));
  }
}

/** While a CA is being replaced, only `apply` knows which files a host can take. */
function isReplacingCa({ directory }: EnsemblePlan): boolean {
  return AUTHORITIES.some(
    ({ source }) => new CertificateFolders(join(directory, source), 0).previous() !== undefined,
  );
}

/**
 * Copies the current certificates and revocation lists into the folder of each host, and returns what the operator does
 * next. The folders of a release that had no lists get them too.
 */
export function updateHostFolders(plan: EnsemblePlan, nowMs: number): string[] {
  const { hosts } = plan;
  const next = ["Send the new files to the servers:", `  ${applyCommand(plan)}`];
  if (isReplacingCa(plan)) return next;
  const notes = hosts.flatMap((host) => updateHostFolder(plan, host, nowMs) ?? []);
  recordPlan(plan);
  if (!hosts.every(({ name }) => isLoopback(name))) return [...notes, ...next];
  return notes.length > 0 ? notes : ["The servers reload their files within a second."];
}

function updateHostFolder(plan: EnsemblePlan, host: PlannedServer, nowMs: number): string | undefined {
  const root = join(plan.directory, folderOf(host));
  const isLocal = isLoopback(host.name);
  const file = join(root, "zoo.cfg");
  const before = existsSync(file) ? readFileSync(file, "latin1") : undefined;
  if (isLocal && before === undefined) return undefined;
  const copies = AUTHORITIES.map(({ source, folder }) => ({
    from: new CertificateFolders(join(plan.directory, source), nowMs),
    to: join(root, folder),
  }));
  if (copies.some(({ from, to }) => trustsOtherCa(to, from)))
    return `${root} trusts another CA, so it was not changed. Update its files yourself.`;
  for (const { from, to } of copies) {
    makeDirectory(to, 0o700);
    replaceFiles(to, from.serverFiles(folderOf(host)));
  }
  const settings = revocationSettings(plan, host);
  if (before === undefined || settings.every((line) => before.split(/\r?\n/).includes(line)))
    return undefined;
  const kept = before.replace(/^ssl\.(quorum\.)?crl\.location\b.*\r?\n?/gm, "").trimEnd();
  replaceFiles(root, { "zoo.cfg": Buffer.from([kept, ...settings, ""].join("\n"), "latin1") });
  return isLocal
    ? `${file} now names the revocation lists. Restart server ${host.id} once, while the others serve.`
    : undefined;
}

function trustsOtherCa(folder: string, authority: CertificateFolders): boolean {
  const file = join(folder, "truststore.pem");
  const { publicKey } = authority.find(CA_FOLDER).certificate;
  const trusted = existsSync(file) ? pemBlocks(readFileSync(file, "latin1"), "CERTIFICATE") : [];
  return trusted.some((pem) => !new X509Certificate(pem).publicKey.equals(publicKey));
}

function revocationSettings(plan: EnsemblePlan, host: PlannedServer): string[] {
  return AUTHORITIES.map((authority) => revocationSetting(pathsOf(plan, host).configDir, authority));
}

/** Sends hosts their certificates with the host script, for an installation without `apply`. */
export function updateScript(plan: EnsemblePlan): string {
  if (isLoopback(plan.hosts[0]!.name))
    return '#!/bin/sh\necho "The servers on this machine use their files in place."\n';
  if (isReplacingCa(plan))
    return '#!/bin/sh\necho "The CAs are being replaced. Run menagerie apply." >&2\nexit 1\n';
  return updateCertsScript;
}
