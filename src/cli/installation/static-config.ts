import { loadSettings } from "../../config/load.ts";

/** The data directories as written in a configuration file. */
export interface DataDirectories {
  readonly dataDir: string | null;
  /** Null when it is the same as `dataDir`. */
  readonly dataLogDir: string | null;
}

/**
 * Reads the data directories without validating the rest of the file.
 * @throws ConfigError if the file cannot be read
 */
export function dataDirectoriesOf(configFile: string): DataDirectories {
  const settings = loadSettings(configFile);
  return {
    dataDir: settings.get("dataDir")?.value || null,
    dataLogDir: settings.get("dataLogDir")?.value || null,
  };
}
