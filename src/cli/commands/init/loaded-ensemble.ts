import { join, resolve } from "node:path";
import { shellWords } from "../../../base/shell-words.ts";
import {
  ADMIN,
  bracketed,
  CLIENT_CERTS,
  type EnsemblePlan,
} from "../../../tools/apply/directory/ensemble-plan.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Variables } from "../../installation/script-environment.ts";

/**
 * Most commands go where admin.env points, so an operator expects that of a command that takes a directory too. Every
 * copy of a directory manages the same hosts, so the admin.env of another copy is accepted.
 * @throws CliError if the shell has loaded the admin.env of another ensemble
 */
export function requireLoadedEnsemble(
  { directory, hosts, ports }: EnsemblePlan,
  { MENAGERIE_CERT: certificate = "", MENAGERIE_SERVER: servers = "" }: Variables,
): void {
  const loaded = resolve(certificate, "../../..");
  const isFromInit = resolve(certificate) === join(loaded, CLIENT_CERTS, ADMIN, "keystore.pem");
  const addresses = servers.split("/")[0]!.split(",");
  const isSame =
    loaded === directory || hosts.some((host) => addresses.includes(`${bracketed(host)}:${ports.client}`));
  if (!isFromInit || isSame) return;
  throw new CliError(
    `This shell has loaded ${join(loaded, "admin.env")}, but ${directory} manages another ensemble. Nothing was changed.\n` +
      `For the loaded ensemble, use --dir ${shellWords(loaded)}. For the other, first run: . ${shellWords(join(directory, "admin.env"))}`,
    CliExit.failed,
    "OTHERENSEMBLE",
  );
}
