import {
  accessSync,
  constants,
  existsSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { parseDecimal } from "../../../base/decimal.ts";
import { DiskError, type DiskLock } from "../../../base/ports.ts";
import { lockDirectory, respondingHolderOf } from "../../../storage/directory/directory-lock.ts";
import { isOutOfSpace } from "../../../storage/disk-errors.ts";
import { DATA_DIRECTORY_MODE, makeDirectory } from "../../../storage/node-directory.ts";
import { createNodeLockSystem } from "../../../storage/node-lock-system.ts";
import { reportFileProblems } from "../../installation/file-problems.ts";
import { isServerOf, readPid } from "../../installation/pid-file.ts";
import { runningServerOf } from "../../installation/running-server.ts";
import { configAndArgs, type Variables } from "../../installation/script-environment.ts";
import { dataDirectoriesOf } from "../../installation/static-config.ts";
import type { Output } from "../../print/output.ts";

/** A copy names the live process of its original, and guessing wrongly would delete a running server's data. */
const IN_A_COPY =
  "If this is a copy of that server's directory, delete menagerie.lock.* and zookeeper_server.pid in it.\n";

interface InitializeOptions {
  readonly configFile: string;
  readonly myid: string | undefined;
  readonly isForced: boolean;
}

/**
 * `zkServer-initialize.sh`: makes an empty data directory with the marker file `initialize`, and with `myid` when one
 * is given (command-line 1.2). Resolves with the exit code.
 */
export async function initialize(
  args: readonly string[],
  variables: Variables,
  output: Output,
): Promise<number> {
  const [configFile, rest] = configAndArgs(args, variables);
  const options = parseOptions(rest, configFile);
  if ("unknown" in options) {
    const problem = /^(-h|--help)$/.test(options.unknown) ? "" : `Unknown option: ${options.unknown}\n`;
    if (variables.ZOOSCRIPT) output.out(problem + usage(configFile));
    else output.err(`${problem}See menagerie initialize --help.\n`);
    return 1;
  }
  return reportFileProblems(output, async () => {
    const rejection = await reject(options);
    if (rejection !== undefined) {
      output.out(`${rejection}\n`);
      if (rejection.startsWith("Process ")) output.err(IN_A_COPY);
      return 1;
    }
    return whileLocked(options.configFile, output, () => {
      if (options.isForced) output.out("Force enabled, data/txnlog directories will be re-initialized\n");
      if (options.myid !== undefined && parseDecimal(options.myid.trim()) === undefined)
        output.err("Warning: --myid is not a number, so the server will reject its myid file.\n");
      output.out(`${makeDirectories(options)}\n`);
    });
  });
}

/** Runs `work` under the locks that a server takes, so that it cannot delete a running server's data. */
async function whileLocked(configFile: string, output: Output, work: () => void): Promise<number> {
  const { dataDir, dataLogDir } = dataDirectoriesOf(configFile);
  const existing = [dataDir, dataLogDir].flatMap((path) =>
    path !== null && existsSync(path) && statSync(path).isDirectory() ? realpathSync(path) : [],
  );
  const log = { info: (_: unknown, text: string): void => output.err(`${text}\n`) };
  const locks: DiskLock[] = [];
  try {
    for (const directory of new Set(existing)) {
      try {
        locks.push(await lockDirectory(createNodeLockSystem(), directory, log));
      } catch (error) {
        // A full disk is reported only if nobody holds the lock, and emptying it may be the purpose of this run.
        if (!isOutOfSpace(error)) throw error;
      }
    }
    work();
    return 0;
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== "EBUSY") throw error;
    output.out(`${error.message}; stop it first\n`);
    output.err(IN_A_COPY);
    return 1;
  } finally {
    for (const lock of locks) await lock.release();
  }
}

/** Returns the parsed options, or the first argument that is none. */
function parseOptions(
  args: readonly string[],
  defaultFile: string,
): InitializeOptions | { readonly unknown: string } {
  let configFile = defaultFile;
  let myid: string | undefined;
  let isForced = false;
  for (let i = 0; i < args.length; i++) {
    const arg = args[i] ?? "";
    const [name, ...rest] = arg.split("=");
    const value = (): string => (arg.includes("=") ? rest.join("=") : (args[++i] ?? ""));
    if (name === "--configfile") configFile = value();
    else if (name === "--myid") myid = value();
    else if (arg === "--force") isForced = true;
    else return { unknown: arg };
  }
  return { configFile, myid: myid || undefined, isForced };
}

function usage(configFile: string): string {
  const option = (name: string, meaning: string): string => `     ${name.padEnd(53)} ${meaning}\n`;
  return [
    "usage: zkServer-initialize.sh <parameters>\n",
    "  Optional parameters:\n",
    option("-h", "Display this message"),
    option("--help", "Display this message"),
    option(`--configfile=${configFile}`, "ZooKeeper config file"),
    option("--myid=#", "Set the myid to be used, if any (1-255)"),
    option("--force", "Force creation of the data/txnlog dirs"),
  ].join("");
}

async function reject({ configFile, isForced }: InitializeOptions): Promise<string | undefined> {
  if (!existsSync(configFile)) return `Unable to find config file at ${configFile}`;
  const { dataDir, dataLogDir } = dataDirectoriesOf(configFile);
  if (dataDir === null) return `Unable to determine dataDir from ${configFile}`;
  const running = readPid(`${dataDir}/zookeeper_server.pid`);
  if (running !== undefined && isServerOf(configFile, running))
    return `Process ${running} is serving ${dataDir}; stop it first`;
  const other = await runningServerOf(configFile, respondingHolderOf);
  if (other !== undefined) return `${other.directory} is in use by ${other.name}; stop it first`;
  if (isForced) return undefined;
  const present = (kind: string, directory: string): string =>
    `ZooKeeper ${kind} directory already exists at ${directory} (or use --force to force re-initialization)`;
  if (existsSync(`${dataDir}/version-2`)) return present("data", dataDir);
  if (dataLogDir !== null && existsSync(`${dataLogDir}/version-2`)) return present("txnlog", dataLogDir);
  return undefined;
}

/** Deletes any existing data, creates the directories and the marker file, and returns the message about `myid`. */
function makeDirectories({ configFile, myid }: InitializeOptions): string {
  const { dataDir, dataLogDir } = dataDirectoriesOf(configFile);
  const directories = new Set([dataDir ?? "", dataLogDir ?? dataDir ?? ""]);
  // A failure midway would leave a server with only some of its files, so both directories are checked first.
  for (const directory of directories) {
    if (existsSync(directory)) checkRemovable(directory, "version-2");
    else makeDirectory(directory, DATA_DIRECTORY_MODE);
  }
  for (const directory of directories) {
    rmSync(`${directory}/myid`, { force: true });
    rmSync(`${directory}/version-2`, { recursive: true, force: true });
    makeDirectory(`${directory}/version-2`, DATA_DIRECTORY_MODE);
  }
  if (myid !== undefined) writeFileSync(`${dataDir}/myid`, `${myid}\n`);
  writeFileSync(`${dataDir}/initialize`, "");
  return myid === undefined
    ? `No myid provided, be sure to specify it in ${dataDir}/myid if using non-standalone`
    : `Using myid of ${myid}`;
}

/** Throws unless the permissions allow replacing the entry `only`, or else deleting all. It follows no link. */
function checkRemovable(directory: string, only?: string): void {
  const entries = readdirSync(directory, { withFileTypes: true });
  if (only !== undefined || entries.length > 0) accessSync(directory, constants.W_OK | constants.X_OK);
  for (const entry of entries)
    if (entry.isDirectory() && (only === undefined || entry.name === only))
      checkRemovable(`${directory}/${entry.name}`);
}
