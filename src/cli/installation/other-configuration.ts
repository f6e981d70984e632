import { type BigIntStats, statSync } from "node:fs";
import { isAbsolute } from "node:path";
import { ConfigError } from "../../config/config-error.ts";
import { dataDirectoriesOf } from "./static-config.ts";

/** The argument after which a server's command line names its configuration. */
const BEFORE_CONFIGURATION = /(QuorumPeerMain|ZooKeeperServerMain|^start-foreground|^server)$/;

/**
 * Whether a server's command line proves that it belongs to another configuration. A copy with the same `dataDir`, as
 * in the installation of another release, describes the same server. A file that cannot be read proves nothing.
 * @param directory the server's working directory
 */
export function namesOtherConfiguration(
  args: readonly string[],
  directory: string,
  configFile: string,
): boolean {
  // The system must resolve `..`, because the directory is a symbolic link.
  const ofServer = (path: string): string => (isAbsolute(path) ? path : `${directory}/${path}`);
  const named = configurationsIn(args).map(ofServer).find(isFile);
  if (named === undefined || idOf(named) === idOf(configFile)) return false;
  try {
    const [theirs, ours] = [named, configFile].map((file) => dataDirectoriesOf(file).dataDir);
    if (!theirs || !ours) return false;
    return theirs === ours && isAbsolute(ours) ? false : (idOf(ofServer(theirs)) ?? "") !== idOf(ours);
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/** The paths that may be the configuration file, the most likely first. */
function configurationsIn(args: readonly string[]): string[] {
  // A main class of another name has the file as its last argument.
  const at = args.findLastIndex((arg) => BEFORE_CONFIGURATION.test(arg));
  const names = args.slice(at < 0 ? -1 : at + 1).filter((arg) => !arg.startsWith("-"));
  const configDir = args.includes("--config") ? args[args.indexOf("--config") + 1] : undefined;
  if (configDir === undefined) return names;
  return [...names, "zoo.cfg"].map((name) => (name.includes("/") ? name : `${configDir}/${name}`));
}

function isFile(path: string): boolean {
  return statOf(path)?.isFile() === true;
}

/** Equal for all paths of one file or directory. */
function idOf(path: string): string | undefined {
  const stat = statOf(path);
  return stat && `${stat.dev}:${stat.ino}`;
}

function statOf(path: string): BigIntStats | undefined {
  try {
    return statSync(path, { bigint: true });
  } catch {
    return undefined;
  }
}
