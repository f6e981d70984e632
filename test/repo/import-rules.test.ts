import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { breaches, cycles } from "../support/repository/import-rules.ts";
import { parseSource, sourceFiles, strip } from "../support/repository/source-tree.ts";

const ROOT = join(import.meta.dirname, "../..");
const breachesOf = (path: string, source: string): string[] => breaches([parseSource(path, source)]);

describe("the import rules", () => {
  it("hold for every source file", () => {
    const files = sourceFiles("src", "sim");
    expect(files.length).toBeGreaterThan(20);
    expect(breaches(files)).toEqual([]);
  });

  it.each(["bench", "reliability"])(
    "let %s share code only through src, sim, scripts and test/support",
    (folder) => {
      const allowed = [folder, "src", "sim", "scripts", "test/support"];
      const targets = sourceFiles(folder).flatMap(({ imports }) =>
        imports.flatMap(({ target }) => target ?? []),
      );
      expect(targets.filter((target) => !allowed.some((each) => target.startsWith(`${each}/`)))).toEqual([]);
    },
  );

  it("put the code of the commands in cli/definitions/TOPIC into cli/commands/TOPIC", () => {
    const files = sourceFiles("src/cli");
    const topicOf = (folder: string, path = "") => new RegExp(`^src/cli/${folder}/([\\w-]+)`).exec(path)?.[1];
    const loaded = files.flatMap(({ path, imports }) =>
      imports
        .map(({ target }) => [topicOf("definitions", path), topicOf("commands", target ?? "")])
        .filter((topics) => topics.every(Boolean)),
    );
    expect(loaded.filter(([definition, command]) => definition !== command)).toEqual([]);
    expect(new Set(files.flatMap(({ path }) => topicOf("commands", path) ?? []))).toEqual(
      new Set(loaded.flat()),
    );
    const loadedElsewhere = files
      .filter(({ path }) => topicOf("definitions", path))
      .flatMap(({ path }) => readFileSync(join(ROOT, path), "utf8").match(/(?<=import\(")[^"]+/g) ?? [])
      .filter((target) => !/^(\.\.\/)+(commands|frame|shell)\//.test(target));
    expect(loadedElsewhere).toEqual([]);
    const programs = files.flatMap(({ path }) => /^src\/cli\/([^/]+)$/.exec(path)?.[1] ?? []);
    expect(programs.sort()).toEqual(["main.ts", "tls-files.ts", "zk-server.ts"]);
  });

  it("keep test/support independent of the benchmarks and the reliability tools", () => {
    const imports = sourceFiles("test/support").flatMap((file) => file.imports);
    expect(imports.filter(({ target }) => /^(bench|reliability)\//.test(target ?? ""))).toEqual([]);
  });

  it("allow no cycle in the benchmarks and the reliability tools", () => {
    expect(cycles(sourceFiles("bench", "reliability"))).toEqual([]);
  });
});

describe("the check fails", () => {
  it.each([
    ["a layer above", "src/core/x.ts", 'import { a } from "../server/a.ts";', /core must not import server/],
    [
      "a sibling",
      "src/storage/x.ts",
      'import { a } from "../transport/a.ts";',
      /storage must not import transport/,
    ],
    [
      "storage knowing core",
      "src/storage/x.ts",
      'import type { A } from "../core/a.ts";',
      /storage must not import core/,
    ],
    [
      "the log knowing snapshots",
      "src/storage/log/x.ts",
      'import { a } from "../snapshot/a.ts";',
      /storage\/log must not import storage\/snapshot/,
    ],
    [
      "the client knowing core",
      "src/client/x.ts",
      'export { a } from "../core/a.ts";',
      /client must not import core/,
    ],
    ["a command built on the shell", "src/cli/x.ts", 'import { a } from "./shell/shell.ts";', /launcher/],
    ["a package in the core", "src/core/x.ts", 'import pino from "pino";', /must not use the package pino/],
    [
      "a package by dynamic import",
      "src/client/x.ts",
      'const a = import("zod");',
      /must not use the package zod/,
    ],
    [
      "node:fs in storage",
      "src/storage/log/txn-log.ts",
      'import { open } from "node:fs";',
      /node:fs belongs to/,
    ],
    ["node:net in server", "src/server/x.ts", 'import net from "node:net";', /node:net belongs to/],
    ["node-forge in server", "src/server/x.ts", 'import("node-forge");', /node-forge belongs to/],
    ["fastify in server", "src/server/x.ts", 'import f from "fastify";', /fastify belongs to/],
    [
      "node:crypto in protocol",
      "src/protocol/x.ts",
      'import { createHash } from "node:crypto";',
      /node:crypto in protocol/,
    ],
    ["async in the core", "src/core/x.ts", "export async function f() {}", /async in core/],
    ["the clock in the core", "src/core/x.ts", "export const t = Date.now();", /Date in core/],
    ["chance in the core", "src/core/x.ts", "export const r = Math.random();", /Math\.random in core/],
    ["a timer in protocol", "src/protocol/x.ts", "setTimeout(() => {}, 1);", /a timer in protocol/],
    ["console in the core", "src/core/x.ts", "console.log(1);", /console in core/],
    [
      "the environment in server",
      "src/server/x.ts",
      "export const h = process.env.HOME;",
      /process\.env outside/,
    ],
    [
      "recipes past the public client",
      "src/recipes/x.ts",
      'import { a } from "../client/machine.ts";',
      /public client only/,
    ],
    [
      "the simulator on a real disk",
      "sim/x.ts",
      'import { nodeDisk } from "../src/storage/node-disk.ts";',
      /Node adapter/,
    ],
  ])("on %s", (_what, path, source, expected) => {
    expect(breachesOf(path, source).join("\n")).toMatch(expected);
  });

  it.each([
    ["values", 'import { a } from "./a.ts";'],
    ["types", 'import type { A } from "./a.ts";'],
    ["a dynamic import", 'const a = import("./a.ts");'],
  ])("on a cycle through %s", (_what, source) => {
    const a = parseSource("src/core/a.ts", 'import { b } from "./b.ts";');
    expect(breaches([a, parseSource("src/core/b.ts", source)]).join()).toMatch(/import cycle/);
  });

  it("does not mistake comments and strings for code", () => {
    const source = '/** a Promise */\n// await Date\nexport const s = "process.env" + `console.log ${1}` ;';
    expect(breachesOf("src/core/x.ts", source)).toEqual([]);
    expect(strip("a = `x ${b ? `y ${c}` : d} z`;", false)).toContain("c");
  });
});
