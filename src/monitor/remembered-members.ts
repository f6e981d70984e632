/** Remembers the members of each ensemble, so that a command still finds them when the one named server is down. */

import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { replaceFileSync } from "../base/replace-file.ts";
import { formatAddress, parseConnectString, type ServerAddress } from "../client/connect-string.ts";
import { addressKey } from "./find-members.ts";

/** Stores the addresses under each of them. A cache that cannot be written only costs this convenience. */
export function rememberMembers(members: readonly ServerAddress[], variables: NodeJS.ProcessEnv): void {
  const text = members.map(formatAddress).sort().join(",");
  for (const member of members.length > 1 ? members : []) {
    const file = fileOf(member, variables);
    if (file === undefined || rememberedMembers(member, variables).map(formatAddress).join(",") === text)
      continue;
    try {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      replaceFileSync(file, `${text}\n`);
    } catch {
      return;
    }
  }
}

/** The addresses that were last seen together with this one. They may be outdated. */
export function rememberedMembers(
  server: ServerAddress,
  variables: NodeJS.ProcessEnv,
): readonly ServerAddress[] {
  const file = fileOf(server, variables);
  try {
    return file === undefined ? [] : parseConnectString(readFileSync(file, "utf8").trim()).servers;
  } catch {
    return [];
  }
}

function fileOf(
  server: ServerAddress,
  { XDG_CACHE_HOME, LOCALAPPDATA, HOME }: NodeJS.ProcessEnv,
): string | undefined {
  const cache = XDG_CACHE_HOME || LOCALAPPDATA || (HOME && join(HOME, ".cache"));
  const name = createHash("sha256").update(addressKey(server)).digest("hex").slice(0, 32);
  return cache ? join(cache, "menagerie", "members", name) : undefined;
}
