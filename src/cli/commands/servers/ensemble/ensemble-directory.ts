import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fullPath } from "../../../../config/full-path.ts";
import { loadConfig } from "../../../../config/load.ts";
import { escapeValue } from "../../../../config/properties.ts";
import { makeDirectory } from "../../../../storage/node-directory.ts";
import { LOCAL_SETTINGS } from "../local-settings.ts";

/** One server of a local ensemble, with its files and client port. */
export interface LocalMember {
  readonly sid: number;
  /** Holds `zoo.cfg`, `myid`, `server.log`, and the data in `version-2`. */
  readonly directory: string;
  readonly configFile: string;
  readonly clientPort: number;
  /** Present if it has a dashboard for the whole ensemble. The files of earlier releases turn the AdminServer off. */
  readonly adminPort?: number | undefined;
}

/** Returns the connect string that lists all members. */
export function connectStringOf(members: readonly LocalMember[]): string {
  return members.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join(",");
}

/** The URL of the AdminServer of a member. */
export function adminUrlOf(adminPort: number): string {
  return `http://127.0.0.1:${adminPort}`;
}

/** The ensemble cannot be created or used; the message says why and what to do. */
export class LocalEnsembleError extends Error {
  override readonly name = "LocalEnsembleError";
}

/**
 * Loads the ensemble that an earlier run created in `root`, or returns undefined if there is none.
 * @throws LocalEnsembleError if it has a different size
 * @throws ConfigError if one of its configuration files is invalid
 */
export function findEnsemble(root: string, size: number): LocalMember[] | undefined {
  let found = 0;
  while (existsSync(configFileOf(root, found + 1))) found++;
  if (found === 0) return undefined;
  if (found !== size) {
    throw new LocalEnsembleError(
      `${fullPath(root)} holds an ensemble of ${found}: start it with "menagerie ensemble ${found}", or make another one with --data-dir`,
    );
  }
  return sidsOf(size).map((sid) => {
    const configFile = configFileOf(root, sid);
    const { clients, admin } = loadConfig(configFile);
    const { port } = clients;
    if (port === null)
      throw new LocalEnsembleError(`${configFile} names no client port: set clientPort, or remove ${root}`);
    const isListed = admin.isEnabled && admin.memberUrls?.[sid] === adminUrlOf(admin.port);
    const adminPort = isListed ? admin.port : undefined;
    return { sid, directory: directoryOf(root, sid), configFile, clientPort: port, adminPort };
  });
}

/** The first server's ports in a new ensemble. The other servers use the numbers that follow. */
export interface BasePorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
}

/** Derives the quorum and election ports from a client port, so that 2181 gives the conventional 2888 and 3888. */
export function portsFrom(clientPort: number): BasePorts {
  return { client: clientPort, quorum: clientPort + 707, election: clientPort + 1707 };
}

/** Writes directories, `myid` and `zoo.cfg` of a new ensemble. */
export function makeEnsemble(
  root: string,
  size: number,
  ports: BasePorts,
  firstAdminPort: number,
): LocalMember[] {
  const memberUrls = sidsOf(size).map((sid) => `${sid}=${adminUrlOf(firstAdminPort + sid - 1)}`);
  const lines = sidsOf(size).map((sid) => {
    const at = sid - 1;
    return `server.${sid}=127.0.0.1:${ports.quorum + at}:${ports.election + at};127.0.0.1:${ports.client + at}`;
  });
  return sidsOf(size).map((sid) => {
    const directory = directoryOf(root, sid);
    makeDirectory(directory);
    writeFileSync(join(directory, "myid"), `${sid}\n`);
    const configFile = configFileOf(root, sid);
    const adminPort = firstAdminPort + sid - 1;
    const adminLines = [`admin.serverPort=${adminPort}`, `admin.memberUrls=${memberUrls.join(",")}`];
    writeFileSync(configFile, configText(directory, [...adminLines, ...lines]));
    return { sid, directory, configFile, clientPort: ports.client + sid - 1, adminPort };
  });
}

/** Returns a member's zoo.cfg. All servers are local, so the tick is short: a failed leader is replaced in a second. */
function configText(directory: string, lines: readonly string[]): string {
  const settings = [
    "# Written by menagerie ensemble; you can edit this file.",
    "tickTime=500",
    "initLimit=20",
    "syncLimit=10",
    `dataDir=${escapeValue(directory)}`,
    // Run even a single server as an ensemble, so that more servers can be added later.
    "standaloneEnabled=false",
    "answerOversizeRequests=true",
    "enforceQuota=true",
    "4lw.commands.whitelist=*",
    // Without this, a member that has missed many writes gets a snapshot, which ends its history.
    "history.keep=7d,2GiB",
    ...Object.entries(LOCAL_SETTINGS).map(([key, value]) => `${key}=${value}`),
    "admin.enableServer=true",
    "admin.serverAddress=127.0.0.1",
  ];
  return `${[...settings, ...lines].join("\n")}\n`;
}

function sidsOf(size: number): number[] {
  return Array.from({ length: size }, (_, at) => at + 1);
}

function directoryOf(root: string, sid: number): string {
  return fullPath(root, String(sid));
}

function configFileOf(root: string, sid: number): string {
  return join(directoryOf(root, sid), "zoo.cfg");
}
