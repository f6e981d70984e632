import { nonEmptyString, type OptionsOf, options } from "../base/arguments/index.ts";
import { MisuseError } from "../base/misuse-error.ts";
import { aLog, port, settings, storage } from "./argument-schemas.ts";
import type { TestEntries } from "./test-settings.ts";

export const TEST_SERVER = options({
  /** "memory" keeps all data in memory. "disk" uses a temporary directory, which `close` removes. Default: "memory". */
  storage,
  /**
   * With "disk" storage, the directory to use instead. It may contain existing data, and it is not removed. Default: a
   * new one.
   */
  dataDir: nonEmptyString.defaultText("a new one"),
  /** The client port to listen on at 127.0.0.1. Default: the system chooses. */
  port,
  /**
   * Extra zoo.cfg settings. They override the test defaults: tickTime 500, session timeouts of 1 to 60 s, TTL and
   * container znodes checked every second, all four-letter words enabled, history for all clients, quotas enforced,
   * and no AdminServer. Default: none.
   */
  settings: settings.defaultText("none"),
  /** A pino-compatible logger for the server's log. Default: nowhere. */
  log: aLog.defaultText("nowhere"),
});
/** Options for {@link startTestServer}. */
export interface TestServerOptions extends OptionsOf<typeof TEST_SERVER> {}

/**
 * Validates the options and fills in the defaults.
 * @throws MisuseError that names the invalid option or value and what is allowed
 */
export function readOptions(provided: TestServerOptions | undefined): TestServerOptions {
  const options = TEST_SERVER.read(provided, "startTestServer");
  if (options.dataDir !== undefined && options.storage !== "disk")
    throw new MisuseError('startTestServer: dataDir needs storage "disk": set that, or leave dataDir out');
  return options;
}

/** Returns the configuration entries of a test server. */
export function entriesOf({ settings }: TestServerOptions, dataDir: string, clientPort: number): TestEntries {
  return {
    defaults: { tickTime: "500" },
    settings,
    fixed: { dataDir, clientPort: String(clientPort), clientPortAddress: "127.0.0.1" },
  };
}
