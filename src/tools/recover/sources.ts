import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { decodeText } from "../../base/decode-text.ts";
import type { Config } from "../../config/config.ts";
import { loadConfig } from "../../config/load.ts";
import { ToolkitError } from "../toolkits/toolkit.ts";
import type { InspectedMember } from "./inspect-member.ts";
import { type MemberReport, parseReports } from "./member-report.ts";

/** The members that a command line names. */
export interface Sources {
  readonly local: readonly InspectedMember[];
  /** The members on other machines. */
  readonly remote: readonly MemberReport[];
}

/** The JVM flags of the servers: the same for all, or those of each configuration file. */
export type ServerFlags = readonly string[] | ((configFile: string) => readonly string[]);

/**
 * Resolves configuration files, data directories and reports. A member's files take precedence over its report, so that
 * every machine can be given all reports.
 *
 * @throws ToolkitError, ConfigError
 */
export function resolveSources(
  paths: readonly string[],
  dataLogDir: string | undefined,
  flags: ServerFlags,
): Sources {
  const local: InspectedMember[] = [];
  const remote: MemberReport[] = [];
  for (const path of paths) {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined)
      throw new ToolkitError(`${path} does not exist. Name a zoo.cfg, a data directory or a report.`);
    if (stats.isDirectory()) {
      local.push(fromDirectory(resolve(path), resolve(dataLogDir ?? path)));
      continue;
    }
    if (/(^|[\\/])(log|snapshot)\.[0-9a-f]+(\.\w+)?$/.test(path))
      throw new ToolkitError(
        `${path} is a data file. Name its dataDir, or pass a recovery snapshot with --seed.`,
      );
    const text = decodeText(readFileSync(path)).trim();
    if (text.startsWith("{") || path.endsWith(".json")) {
      remote.push(...parseReports(text, path));
      continue;
    }
    const config = loadConfig(path, typeof flags === "function" ? flags(path) : flags);
    local.push(localMember(config.files.serverId, config.files.dataDir, config.files.dataLogDir, config));
  }
  if (dataLogDir !== undefined && (local.length !== 1 || local[0]!.config !== undefined))
    throw new ToolkitError(
      "--data-log-dir applies to a single data directory. Name the zoo.cfg files instead.",
    );
  if (dataLogDir !== undefined && !existsSync(dataLogDir))
    throw new ToolkitError(`${dataLogDir} does not exist.`);
  const others = remote.filter(({ id }) => !local.some((member) => member.id === id));
  requireDistinct([...local, ...others]);
  return { local, remote: others };
}

function fromDirectory(dataDir: string, dataLogDir: string): InspectedMember {
  const file = join(dataDir, "myid");
  if (!existsSync(file) && !existsSync(join(dataDir, "version-2")))
    throw new ToolkitError(
      `${dataDir} has neither myid nor version-2. Name a dataDir, or the server's zoo.cfg.`,
    );
  const id = existsSync(file) ? decodeText(readFileSync(file)).trim() : "0";
  if (!/^\d{1,15}$/.test(id)) throw new ToolkitError(`${file} must hold the number of the server.`);
  const isSame = existsSync(dataLogDir) && realpathSync(dataLogDir) === realpathSync(dataDir);
  return localMember(Number(id), dataDir, isSame ? dataDir : dataLogDir, undefined);
}

function localMember(
  id: number,
  dataDir: string,
  dataLogDir: string,
  config: Config | undefined,
): InspectedMember {
  const snapDir = `${dataDir}/version-2`;
  const logDir = `${dataLogDir}/version-2`;
  const directory = { dataDir, dataLogDir, snapDir, logDir, release: async () => {} };
  return { id, location: `${dataDir} on ${hostname()}`, directory, config };
}

function requireDistinct(members: readonly { readonly id: number; readonly location: string }[]): void {
  for (const member of members) {
    const first = members.find(({ id }) => id === member.id)!;
    if (first !== member) {
      throw new ToolkitError(
        `Server ${member.id} is named twice: ${first.location} and ${member.location}. ` +
          "To compare two copies, give one of them another number in myid.",
      );
    }
  }
}
