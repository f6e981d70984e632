import { join } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { shellWords } from "../../../base/shell-words.ts";
import {
  ADMIN,
  bracketed,
  CLIENT_CERTS,
  type EnsemblePlan,
  type PlannedServer,
  QUORUM_CERTS,
} from "./ensemble-plan.ts";

/** The line of admin.env with the connect string. */
function serverVariable({ hosts, ports }: EnsemblePlan): string {
  return `export MENAGERIE_SERVER=${shellWords(hosts.map((host) => `${bracketed(host)}:${ports.client}`).join(","))}`;
}

/** The command that brings the hosts up to date. */
export function applyCommand({ directory }: EnsemblePlan): string {
  return shellWords("menagerie", "apply", "--dir", directory);
}

/** A file for the shell's `.` command, after which the menagerie commands and zkCli act as the administrator. */
export function adminEnvironment(plan: EnsemblePlan): string {
  const folder = join(plan.directory, CLIENT_CERTS, ADMIN);
  return `${serverVariable(plan)}
export MENAGERIE_CA=${shellWords(join(folder, "truststore.pem"))}
export MENAGERIE_CERT=${shellWords(join(folder, "keystore.pem"))}
export MENAGERIE_ZKCLI=true
`;
}

/** Updates the connect string in admin.env, and the paths, which in a copy of the directory still name the original. */
export function refreshedEnvironment(text: string, plan: EnsemblePlan): string {
  const fresh = adminEnvironment(plan).split("\n");
  const generated = /^export MENAGERIE_(SERVER=.*|(CA|CERT)=.*certs.admin.\w+store\.pem'?)$/gm;
  return text.replace(generated, (line) => fresh.find((each) => each.split("=")[0] === line.split("=")[0])!);
}

/** What to do next with the folders of these hosts. */
export function nextSteps(plan: EnsemblePlan, hosts: readonly PlannedServer[], isAdded: boolean): string {
  const { directory, ports } = plan;
  const path = (...names: string[]): string => shellWords(join(directory, ...names));
  const isLocal = isLoopback(hosts[0]!.name);
  const block = (title: string, commands: readonly string[]): string =>
    `${title}\n${commands.map((command) => `  ${command}\n`).join("")}`;
  const count = plan.hosts.length;
  return [
    block(
      isLocal
        ? "Start the servers:"
        : "Install Menagerie in /opt/menagerie on each host. Then install and start the servers over ssh:",
      [applyCommand(plan)],
    ),
    block("As the administrator, check the ensemble:", [
      `. ${path("admin.env")}`,
      "menagerie status --cluster",
      "menagerie doctor",
    ]),
    ...(isAdded
      ? ["Add the new hosts to the connect strings of your clients.\n"]
      : [
          block("Give each application a certificate. The one named prometheus can only read metrics:", [
            `menagerie certs client NAME --dir ${path(CLIENT_CERTS)}`,
          ]),
          `Dashboard: https://${bracketed(hosts[0]!)}:${ports.admin}/
           Import truststore.pem and keystore.p12 of ${CLIENT_CERTS}/${ADMIN} into the browser. The password is in ${CLIENT_CERTS}/${ADMIN}/password.
Metrics:   https://${bracketed(hosts[0]!)}:${ports.metrics}/metrics

Every client with a certificate can change and delete all znodes with an open ACL. See menagerie rule --help.
To change a setting, edit ${path("zoo.cfg")} and run menagerie apply.
The servers' certificates expire in a year. To renew them: menagerie certs renew --dir ${path()}
Keep ${CLIENT_CERTS} and ${QUORUM_CERTS} safe and off the servers: they have the keys of the CAs and the administrator.
`,
        ]),
    ...(isAdded && !isLocal
      ? ["All hosts must share the location in backup.to, including the new ones.\n"]
      : []),
    ...(count % 2 === 0
      ? [`${count} servers survive no more failures than ${count - 1}. Use an odd number.\n`]
      : []),
  ].join("\n");
}
