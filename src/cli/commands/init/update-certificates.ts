import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { shellWords } from "../../../base/shell-words.ts";
import { makeDirectory } from "../../../storage/node-directory.ts";
import { pemBlocks } from "../../../transport/tls/stores/pem.ts";
import { CA_FOLDER, CertificateFolders } from "../security/certs/certificate-folders.ts";
import { replaceFiles } from "../security/certs/private-files.ts";
import {
  AUTHORITIES,
  type EnsemblePlan,
  folderOf,
  type PlannedServer,
  pathsOf,
  UPDATE_SCRIPT,
} from "./ensemble-plan.ts";
import { revocationSetting } from "./server-files.ts";

/**
 * Copies the current certificates and revocation lists into the folder of each host, and returns what the operator does
 * next. The folders of a release that had no lists get them too.
 */
export function updateHostFolders(plan: EnsemblePlan, nowMs: number): string[] {
  const { directory, hosts } = plan;
  const notes = hosts.flatMap((host) => updateHostFolder(plan, host, nowMs) ?? []);
  replaceFiles(directory, { [UPDATE_SCRIPT]: updateScript(plan) });
  if (hosts.every(({ name }) => isLoopback(name)))
    return notes.length > 0 ? notes : ["The servers reload their files within a second."];
  const script = ["sh", join(directory, UPDATE_SCRIPT)];
  // A rollout needs a quorum that can spare a member.
  const command =
    hosts.length < 3
      ? [...script, ...hosts.map(({ name }) => name)]
      : ["menagerie", "rollout", "--", ...script, "{host}"];
  return [...notes, "Send the new files to the servers:", `  ${shellWords(...command)}`];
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

/** The script copies itself to each host with the files, and installs them there as root. */
export function updateScript(plan: EnsemblePlan): string {
  if (isLoopback(plan.hosts[0]!.name))
    return '#!/bin/sh\necho "The servers on this machine use their files in place."\n';
  const { configDir } = pathsOf(plan, plan.hosts[0]!);
  const settings = revocationSettings(plan, plan.hosts[0]!);
  return String.raw`#!/bin/sh
# Sends hosts their certificates and revocation lists. menagerie certs rewrites this file.
set -eu
cd "$(dirname "$0")"
[ $# -gt 0 ] || { echo "Usage: sh $0 HOST..." >&2; exit 2; }

if [ "$1" != --install ]; then
  for host; do
    folder=./$(echo "$host" | tr : -)
    [ -f "$folder/tls/crl.pem" ] || { echo "$PWD has no files for $host. Use the name that init was given." >&2; exit 1; }
    tar -cf - ${UPDATE_SCRIPT} -C "$folder" tls quorum-tls |
      ssh "$host" 'rm -rf zookeeper-certs && mkdir -m 700 zookeeper-certs && tar -xf - -C zookeeper-certs'
    ssh -t "$host" 'sudo sh zookeeper-certs/${UPDATE_SCRIPT} --install; code=$?; rm -r zookeeper-certs; exit $code'
  done
  exit
fi

put() { install -o zookeeper -g zookeeper -m 600 "$1" "${configDir}/$1.new"; mv "${configDir}/$1.new" "${configDir}/$1"; }
for file in tls/*.pem quorum-tls/*.pem; do put "$file"; done
config=${configDir}/zoo.cfg
# A server that was set up without revocation lists needs one restart.
if ! { ${settings.map((line) => `grep -qxF ${line} $config`).join(" &&\n  ")}; }; then
  touch $config.needs-restart
  { grep -avE '^ssl\.(quorum\.)?crl\.location' $config; printf '%s\n' ${settings.join(" ")}; } >zoo.cfg
  put zoo.cfg
fi
/opt/menagerie/bin/menagerie check $config
if [ -e $config.needs-restart ]; then
  systemctl restart zookeeper
  rm $config.needs-restart
fi
`;
}
