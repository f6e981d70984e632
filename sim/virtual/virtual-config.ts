import type { Config } from "../../src/config/config.ts";
import { resolveConfig } from "../../src/config/resolve/resolve-config.ts";
import { parseJvmFlags, readSettings, type Setting } from "../../src/config/settings.ts";
import type { VirtualDisk } from "./virtual-disk.ts";

/** The path of a virtual server's zoo.cfg. A reconfig writes its files next to it. */
export const CONFIG_FILE = "/conf/zoo.cfg";

/** Where a server with `member.seeds` keeps its ensemble lines instead. */
export const MEMBERS_FILE = "/data/members.cfg";

/** Loads the configuration from a server's disk, including any files that it wrote itself. `flags` are `-D` flags. */
export function configOn(disk: VirtualDisk, myid: number, flags: readonly string[] = []): Config {
  return resolveConfig({
    configFile: CONFIG_FILE,
    settings: readSettings(CONFIG_FILE, disk.get(CONFIG_FILE)!),
    flags: parseJvmFlags(flags),
    readFile: (path) => (path.endsWith("/myid") ? new TextEncoder().encode(`${myid}`) : disk.get(path)),
  });
}

/** Builds a configuration from zoo.cfg keys and values, with `myid` in its data directory. */
export function virtualConfig(entries: Readonly<Record<string, string>>, myid?: number): Config {
  const settings = new Map<string, Setting>();
  for (const [key, value] of Object.entries(entries)) {
    settings.set(key, { key, value, origin: { kind: "entry" } });
  }
  return resolveConfig({
    configFile: null,
    settings,
    flags: parseJvmFlags([]),
    readFile: (path) =>
      myid !== undefined && path.endsWith("/myid") ? new TextEncoder().encode(`${myid}`) : undefined,
  });
}
