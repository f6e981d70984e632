import { existsSync } from "node:fs";
import { describeProblem } from "../../config/config-error.ts";
import { loadSettings } from "../../config/load.ts";
import { dataDirectoriesOf } from "./static-config.ts";

/** After a start has failed to create a data directory: a message with the line that names it, if it is still missing. */
export function uncreatedDirectory(configFile: string): string | undefined {
  const directories = dataDirectoriesOf(configFile);
  const key = (["dataDir", "dataLogDir"] as const).find((each) => {
    const directory = directories[each];
    return directory !== null && !existsSync(directory);
  });
  const setting = key && loadSettings(configFile).get(key);
  if (setting === undefined) return undefined;
  return describeProblem({
    ...setting,
    reason: "the directory cannot be created",
    advice: "Create it for the server's user, or name another one that survives a reboot",
  });
}
