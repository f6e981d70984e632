import { DiskError } from "../../base/ports.ts";
import { ConfigError } from "../../config/config-error.ts";
import { holderOf } from "../../storage/directory/directory-lock.ts";
import { createNodeLockSystem } from "../../storage/node-lock-system.ts";
import type { Output } from "../print/output.ts";
import { fileProblem } from "./file-problems.ts";
import { dataDirectoriesOf } from "./static-config.ts";

/** A server that has the data directory of a configuration open, however it was started. */
export interface DirectoryHolder {
  readonly directory: string;
  /** A description such as `process 17`. It includes the host if the process runs on another machine or container. */
  readonly name: string;
  /** Undefined when it runs on another machine or in another container. */
  readonly pid: number | undefined;
}

/**
 * Finds the server that is using the data directories of `configFile`. It checks the directory lock, which lasts as
 * long as the server. A pid file covers only servers started by `zkServer.sh start`, and may be damaged or missing.
 * @throws ConfigError if the file cannot be read
 * @throws DiskError if a directory exists but cannot be examined
 */
export async function runningServerOf(
  configFile: string,
  findHolder: typeof holderOf,
): Promise<DirectoryHolder | undefined> {
  const system = createNodeLockSystem();
  for (const directory of directoriesOf(configFile)) {
    const holder = await findHolder(system, directory).catch((error: unknown) => {
      if (error instanceof DiskError && ["ENOENT", "ENOTDIR"].includes(error.code)) return undefined;
      throw error;
    });
    if (holder === undefined) continue;
    if (holder.pid === undefined) return { directory, name: "another process", pid: undefined };
    const isHere = holder.scope === system.self.scope && holder.host === system.self.host;
    const name = isHere ? `process ${holder.pid}` : `process ${holder.pid} on host ${holder.host}`;
    return { directory, name, pid: isHere ? holder.pid : undefined };
  }
  return undefined;
}

/** Returns a {@link holderOf} that prints the reason when it has to wait. */
export function verboseHolderOf(output: Output): typeof holderOf {
  return (system, directory) => holderOf(system, directory, { info: (_, text) => output.err(`${text}\n`) });
}

/** Turns a `ConfigError` or `DiskError` of {@link runningServerOf} into a warning. Rethrows any other error. */
export function unknownServerWarning(error: unknown): string {
  if (!(error instanceof ConfigError || error instanceof DiskError)) throw error;
  return `Cannot tell whether a server is running: ${fileProblem(error)}\n`;
}

function directoriesOf(configFile: string): string[] {
  const { dataDir, dataLogDir } = dataDirectoriesOf(configFile);
  return [...new Set([dataDir, dataLogDir])].filter((directory) => directory !== null);
}
