import { join } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { shellWords } from "../../../base/shell-words.ts";
import {
  ADMIN,
  bracketed,
  CLIENT_CERTS,
  type EnsemblePlan,
  folderOf,
  type PlannedServer,
  pathsOf,
  QUORUM_CERTS,
  serverLine,
} from "./ensemble-plan.ts";

/** The script with the commands that remain on a host. It stops rather than replace a server's files. */
export function installScript(plan: EnsemblePlan, host: PlannedServer): string {
  const { configDir, dataDir, backupTo } = pathsOf(plan, host);
  const owned = "-o zookeeper -g zookeeper";
  // Other hosts or programs may be using a directory that has files.
  const backups = backupTo.startsWith("s3://")
    ? ""
    : `if has_files ${backupTo}; then echo "${backupTo} has files, so it keeps its owner. The user zookeeper must be able to write there."
else install -d ${owned} -m 750 ${backupTo}; fi
`;
  return `#!/bin/sh
# Installs and starts server ${host.id}. Run it as root on ${host.name}, after installing Menagerie in /opt/menagerie.
set -eu
cd "$(dirname "$0")"
/opt/menagerie/bin/menagerie version
for file in ${configDir}/zoo.cfg ${configDir}/tls ${configDir}/quorum-tls ${dataDir}/myid ${dataDir}/version-2 /etc/systemd/system/zookeeper.service; do
  if [ -e "$file" ]; then echo "$file exists already, and nothing was changed." >&2; exit 1; fi
done
has_files() { ls -A "$1" 2>/dev/null | grep -qvx lost+found; }
if has_files ${dataDir}; then echo "${dataDir} is not empty, and nothing was changed." >&2; exit 1; fi
id zookeeper >/dev/null 2>&1 || useradd --system --user-group --shell /usr/sbin/nologin zookeeper
install -d ${owned} -m 750 ${configDir} ${configDir}/tls ${configDir}/quorum-tls ${dataDir}
${backups}for file in zoo.cfg tls/*.pem quorum-tls/*.pem; do install ${owned} -m 600 "$file" "${configDir}/$file"; done
install ${owned} -m 644 myid ${dataDir}/myid
install -m 644 zookeeper.service /etc/systemd/system/
systemctl enable --now zookeeper
echo "Server ${host.id} is running. Delete this copy of the folder, which contains its keys."
`;
}

/** A file for the shell's `.` command, after which the menagerie commands and zkCli act as the administrator. */
export function adminEnvironment({ directory, hosts, ports }: EnsemblePlan): string {
  const folder = join(directory, CLIENT_CERTS, ADMIN);
  return `export MENAGERIE_SERVER=${shellWords(hosts.map((host) => `${bracketed(host)}:${ports.client}`).join(","))}
export MENAGERIE_CA=${shellWords(join(folder, "truststore.pem"))}
export MENAGERIE_CERT=${shellWords(join(folder, "keystore.pem"))}
export MENAGERIE_ZKCLI=true
`;
}

/** What to do next with the folders of these hosts. */
export function nextSteps(plan: EnsemblePlan, hosts: readonly PlannedServer[], isAdded: boolean): string {
  const { directory, ports, backupTo } = plan;
  const path = (...names: string[]): string => shellWords(join(directory, ...names));
  const isLocal = isLoopback(hosts[0]!.name);
  const start = hosts.flatMap((host) =>
    isLocal
      ? [`menagerie server ${path(folderOf(host), "zoo.cfg")} &`]
      : [
          `scp -rp ${path(folderOf(host))} ${shellWords(`${bracketed(host)}:zookeeper-setup`)}`,
          `ssh -t ${host.name} 'sudo sh zookeeper-setup/install.sh && rm -r zookeeper-setup'`,
        ],
  );
  const joins = hosts.flatMap((host) => [
    `menagerie member add ${host.id} ${shellWords(serverLine(plan, host, "joining"))}`,
    `menagerie member promote ${host.id} --wait 10m`,
  ]);
  const block = (title: string, commands: readonly string[]): string =>
    `${title}\n${commands.map((command) => `  ${command}\n`).join("")}`;
  const count = plan.hosts.length;
  return [
    block(
      isLocal
        ? "Start the servers:"
        : "Install Menagerie in /opt/menagerie on each host. Then start the servers:",
      start,
    ),
    block(`As the administrator, ${isAdded ? "add them one at a time and check" : "check"} the ensemble:`, [
      `. ${path("admin.env")}`,
      ...(isAdded ? joins : []),
      "menagerie status --cluster",
      "menagerie doctor",
    ]),
    ...(isAdded
      ? ["Add the new hosts to the connect strings of your clients.\n"]
      : [
          block(
            "Give each application, and Prometheus, a certificate. The command prints the client's settings:",
            [`menagerie certs client NAME --dir ${path(CLIENT_CERTS)}`],
          ),
          `Dashboard: https://${bracketed(hosts[0]!)}:${ports.admin}/
           Import truststore.pem and keystore.p12 of ${CLIENT_CERTS}/${ADMIN} into the browser. The password is in ${CLIENT_CERTS}/${ADMIN}/password.
Metrics:   https://${bracketed(hosts[0]!)}:${ports.metrics}/metrics

Every client with a certificate can change and delete all znodes with an open ACL. See menagerie rule --help.
The servers' certificates expire in a year. To renew them: menagerie certs renew --dir ${path()}
Keep ${CLIENT_CERTS} and ${QUORUM_CERTS} safe and off the servers: they have the keys of the CAs and the administrator.
`,
        ]),
    ...(isLocal || isAdded || backupTo !== null
      ? []
      : [
          "Backups go to /var/backups/zookeeper on the current leader. Mount shared storage there, or use --backup-to.\n",
        ]),
    ...(count % 2 === 0
      ? [`${count} servers survive no more failures than ${count - 1}. Use an odd number.\n`]
      : []),
  ].join("\n");
}
