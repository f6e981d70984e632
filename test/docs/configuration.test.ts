import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { loadSettings } from "../../src/config/load.ts";
import { resolveConfig } from "../../src/config/resolve/resolve-config.ts";
import { allOptions } from "../../src/config/schema.ts";
import { parseJvmFlags, readSettings } from "../../src/config/settings.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const page = readFileSync(join(ROOT, "docs/reference/configuration.md"), "utf8");

describe("docs/reference/configuration.md", () => {
  test.each(allOptions().map(({ key }) => key))("shows %s once", (key) => {
    const rows = page.split("\n").filter((line) => line.startsWith(`| \`${key}\``));
    expect(rows.length).toBe(1);
  });

  test("shows the actual messages for an invalid file", () => {
    const shown = page.split("\n").filter((text) => text.startsWith("/etc/zk/zoo.cfg line "));
    expect(shown.length).toBeGreaterThan(1);
    for (const message of shown) {
      const [, line = "", setting = ""] = / line (\d+): ([\w.]+=\S+): /.exec(message) ?? [];
      const file = `dataDir=/data${"\n".repeat(Number(line) - 1)}${setting}\n`;
      const settings = readSettings("/etc/zk/zoo.cfg", Buffer.from(file));
      const sources = { configFile: "/etc/zk/zoo.cfg", settings, flags: parseJvmFlags([]) };
      expect(() => resolveConfig({ ...sources, readFile: () => undefined })).toThrow(
        expect.objectContaining({ message }),
      );
    }
  });
});

describe("conf/zoo_sample.cfg", () => {
  const sample = join(ROOT, "conf/zoo_sample.cfg");

  test("is a valid configuration", () => {
    // The machine may have a data directory of its own at that path.
    const sources = { configFile: sample, settings: loadSettings(sample), flags: parseJvmFlags([]) };
    const config = resolveConfig({ ...sources, readFile: () => undefined });
    expect(config.notices).toEqual([]);
    expect(config.tree.enforcesQuota).toBe(true);
    expect([config.clients.port, config.sessions.tickTimeMs, config.files.dataDir]).toEqual([
      2181,
      2000,
      "/var/lib/zookeeper",
    ]);
    expect([config.ensemble.initLimitTicks, config.ensemble.syncLimitTicks]).toEqual([10, 5]);
  });

  test("names only existing options, including in its comments", () => {
    const keys = [...readFileSync(sample, "utf8").matchAll(/^#?([a-zA-Z][\w.]*)=/gm)].map(
      (match) => match[1],
    );
    const known = new Set(allOptions().map(({ key }) => key));
    expect(keys.length).toBeGreaterThan(10);
    expect(keys.filter((key) => !known.has(key ?? ""))).toEqual([]);
  });
});
