import { Buffer } from "node:buffer";
import { realpathSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import type { Disk } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { escapeValue } from "../../config/properties.ts";
import { memberOf } from "../../core/quorum/membership.ts";
import { formatServerLine } from "../../core/quorum/server-line.ts";
import { makeZxid, zxidToHex } from "../../protocol/zxid.ts";
import { DYNAMIC_FILE_MODE } from "../../server/ensemble/membership-files.ts";
import { replaceSettings } from "../../server/ensemble/static-config-edit.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import { pathIn } from "../../storage/directory/file-names.ts";

const MEMBERSHIP_KEY = /^(server\.|group|weight|(peerType|dynamicConfigFile|standaloneEnabled|oraclePath)$)/;

/** The file that lists the members, or that points to the dynamic file. */
export function membersFileOf({ files, joining }: Config): string {
  return joining?.membersFile ?? files.configFile!;
}

/** Returns this server's line as a voter, or undefined if it is not a member of an ensemble. */
export function ownVoterLine({ ensemble, files, joining }: Config): string | undefined {
  const listed = ensemble.membership === null ? undefined : memberOf(ensemble.membership, files.serverId);
  const own = joining?.own ?? listed;
  if (own === undefined || !ensemble.isDistributed) return undefined;
  return `server.${own.id}=${formatServerLine({ ...own, peerType: "participant" })}`;
}

/**
 * Rewrites a member's configuration so that it is the only server. The old files are kept with `prefix`.
 *
 * @param epoch the seed's epoch. With reconfig, it gives the configuration a version above every earlier one.
 */
export async function makeSingleVoter(
  disk: Disk,
  config: Config,
  epoch: number,
  prefix: string,
): Promise<void> {
  const configFile = membersFileOf(config);
  const directory = dirname(configFile);
  const name = basename(configFile);
  let membership = ownVoterLine(config)!;
  if (config.ensemble.allowsReconfig) {
    const dynamic = `${name}.dynamic.${zxidToHex(makeZxid(epoch, 0))}`;
    await writeAtomically(disk, directory, dynamic, Buffer.from(`${membership}\n`), DYNAMIC_FILE_MODE);
    membership = `dynamicConfigFile=${escapeValue(pathIn(directory, dynamic))}`;
  }
  const next = `${name}.dynamic.next`;
  if ((await disk.size(pathIn(directory, next))) !== undefined) {
    await disk.rename(pathIn(directory, next), pathIn(directory, prefix + next));
    await disk.syncDirectory(directory);
  }
  if ((await disk.size(configFile)) === undefined)
    await writeAtomically(disk, directory, name, new Uint8Array(0));
  // The file may be a link, and may hold passwords.
  const target = realpathSync(configFile);
  const mode = statSync(target).mode & 0o777;
  const before = await disk.readFile(target);
  const after = replaceSettings(before, (key) => MEMBERSHIP_KEY.test(key), [
    "standaloneEnabled=false",
    membership,
  ]);
  await writeAtomically(disk, dirname(target), prefix + basename(target), before, mode);
  await writeAtomically(disk, dirname(target), basename(target), after, mode);
}
