import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { replaceFiles } from "../../certs/private-files.ts";
import { DirectoryError } from "./directory-error.ts";
import { writeFiles } from "./ensemble-files.ts";
import {
  type EnsemblePlan,
  type PlannedServer,
  QUORUM_CERTS,
  type SharedSettings,
  settingsOf,
} from "./ensemble-plan.ts";

export const SETTINGS_FILE = "settings.json";
/** In the directory of the quorum CA: one file for each id that has been given out, with the name of its host. */
const IDS = "server-ids";
/** The part of a plan that changes. The directories of earlier releases lack it. */
const STATE_FILE = "state.json";

type State = Pick<EnsemblePlan, "hosts" | "joining" | "origin" | "isAdopted" | "restore" | "changeMs">;

/** The ensemble that `init` wrote in a directory, or undefined if there is none. @throws DirectoryError */
export function savedPlan(directory: string): EnsemblePlan | undefined {
  const settings = join(directory, SETTINGS_FILE);
  const state = join(directory, STATE_FILE);
  if (!existsSync(settings) || ![state, join(directory, QUORUM_CERTS, IDS)].some(existsSync))
    return undefined;
  return {
    ...readFile(settings, parseSettings),
    ...(existsSync(state)
      ? readFile(state, parseState)
      : { hosts: issuedIds(directory), joining: [], origin: null, isAdopted: false }),
    directory,
  };
}

/** Stores the part of a plan that changes. */
export function savePlan({
  directory,
  hosts,
  joining,
  origin,
  isAdopted,
  restore,
  changeMs,
}: EnsemblePlan): void {
  writeFiles(
    join(directory, QUORUM_CERTS, IDS),
    Object.fromEntries(hosts.map(({ id, name }) => [id, `${name}\n`])),
  );
  replaceFiles(directory, {
    [STATE_FILE]: `${JSON.stringify({ hosts, joining, origin, isAdopted, changeMs, ...(origin === "backup" && { restore }) }, null, 2)}\n`,
  });
}

/** Every host that has ever had an id, in the order of the ids. */
export function issuedIds(directory: string): PlannedServer[] {
  const ids = join(directory, QUORUM_CERTS, IDS);
  return readdirSync(ids)
    .filter((id) => /^\d+$/.test(id))
    .map((id) => ({ id: Number(id), name: readFileSync(join(ids, id), "utf8").trim() }))
    .sort((a, b) => a.id - b.id);
}

function readFile<T>(file: string, parse: (text: string) => T): T {
  try {
    return parse(readFileSync(file, "utf8"));
  } catch (error) {
    throw new DirectoryError(`${file} cannot be used: ${(error as Error).message}`);
  }
}

function parseSettings(text: string): SharedSettings {
  const { dataDir, backupTo, ports } = JSON.parse(text);
  const { client, quorum, election, admin, metrics } = ports;
  return settingsOf({ dataDir, backupTo, ports: [client, quorum, election, admin, metrics].join(",") });
}

function parseState(text: string): State {
  const { hosts, joining, origin, isAdopted, restore, changeMs }: State = JSON.parse(text);
  const isHost = ({ id, name }: PlannedServer): boolean => Number.isInteger(id) && typeof name === "string";
  if (
    !hosts?.length ||
    !hosts.every(isHost) ||
    !Array.isArray(joining) ||
    ![null, "empty", "backup"].includes(origin)
  )
    throw new Error("it is damaged. Delete it, and run menagerie apply");
  return { hosts, joining, origin, isAdopted, restore, changeMs };
}
