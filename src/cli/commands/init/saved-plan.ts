import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { type EnsemblePlan, QUORUM_CERTS, type SharedSettings, settingsOf } from "./ensemble-plan.ts";

export const SETTINGS_FILE = "settings.json";
/** In the directory of the quorum CA: one file for each id that has been given out, with the name of its host. */
export const IDS = "server-ids";

/** The ensemble that `init` wrote in a directory, or undefined if there is none. @throws CliError */
export function savedPlan(directory: string): EnsemblePlan | undefined {
  const [file, ids] = [join(directory, SETTINGS_FILE), join(directory, QUORUM_CERTS, IDS)];
  if (![file, ids].every(existsSync)) return undefined;
  const hosts = readdirSync(ids)
    .filter((id) => /^\d+$/.test(id))
    .map((id) => ({ id: Number(id), name: readFileSync(join(ids, id), "utf8").trim() }))
    .sort((a, b) => a.id - b.id);
  return { ...readSettings(file), directory, hosts };
}

function readSettings(file: string): SharedSettings {
  try {
    const { dataDir, backupTo, ports } = JSON.parse(readFileSync(file, "utf8"));
    const { client, quorum, election, admin, metrics } = ports;
    return settingsOf({ dataDir, backupTo, ports: [client, quorum, election, admin, metrics].join(",") });
  } catch (error) {
    throw new CliError(`${file} cannot be used: ${(error as Error).message}`, CliExit.badConfiguration);
  }
}
