import { MisuseError } from "../base/misuse-error.ts";
import type { Config } from "../config/config.ts";
import { configFromEntries } from "../config/load.ts";
import type { Settings } from "./argument-schemas.ts";

/** The zoo.cfg defaults of every test server, which `settings` can override. */
export const TEST_SETTINGS: Readonly<Record<string, string>> = {
  minSessionTimeout: "1000",
  maxSessionTimeout: "60000",
  maxClientCnxns: "0",
  "admin.enableServer": "false",
  "4lw.commands.whitelist": "*",
  "history.admitAllClients": "true",
  extendedTypesEnabled: "true",
  enforceQuota: "true",
  "znode.container.checkIntervalMs": "1000",
  // The pause between deletions is a minute divided by this number, so there is practically none.
  // In KB. Test logs stay small, and with in-memory storage any preallocated space uses real memory.
  preAllocSize: "64",
};

/**
 * The layers of a test server's configuration. `settings` from the test override `defaults`. The `fixed` entries come
 * from dedicated options and cannot be overridden.
 */
export interface TestEntries {
  readonly defaults: Readonly<Record<string, string>>;
  readonly settings: Settings | undefined;
  readonly fixed: Readonly<Record<string, string>>;
}

/**
 * Builds a test server's configuration. Its log is rarely read, so an unknown key is an error here, whereas a real
 * server only logs it.
 * @throws MisuseError if a key is unknown, or is one of the fixed entries
 */
export function testConfig(
  { defaults, settings = {}, fixed }: TestEntries,
  readFile?: (path: string) => Uint8Array | undefined,
): Config {
  const texts = Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, String(value)]));
  const taken = Object.keys(texts).find((key) => Object.hasOwn(fixed, key));
  if (taken !== undefined)
    throw new MisuseError(
      `settings.${taken} is chosen by the test server: remove it, and use the options dataDir and port`,
    );
  const config = configFromEntries({ ...TEST_SETTINGS, ...defaults, ...texts, ...fixed }, [], readFile);
  const unknown = config.notices.find(
    ({ code, key }) => (code === "key-misspelled" || code === "key-unknown") && key! in texts,
  );
  if (unknown !== undefined)
    throw new MisuseError(
      `settings.${unknown.message}${unknown.code === "key-unknown" ? ". Remove it" : ""}`,
    );
  return config;
}
