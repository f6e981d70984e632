import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import * as client from "../../src/client/index.ts";
import * as recipes from "../../src/recipes/index.ts";
import * as server from "../../src/server/index.ts";
import * as testing from "../../src/testing/index.ts";

const ROOT = join(import.meta.dirname, "../..");
const PROJECT = join(ROOT, ".cache/api-examples");

const ENTRY_POINTS = {
  menagerie: client,
  "menagerie/recipes": recipes,
  "menagerie/server": server,
  "menagerie/testing": testing,
};

/** What an example may use without declaring it. */
const PRELUDE = [
  ...Object.entries(ENTRY_POINTS).map(
    ([name, module]) => `import { ${Object.keys(module)} } from "${name}";`,
  ),
  'import { z } from "zod";',
  "declare const zk: Client, password: string;",
  "declare function work(...args: unknown[]): Promise<void>;",
].join("\n");

function examplesOf(file: string): string[] {
  const source = readFileSync(join(ROOT, "src", file), "utf8");
  return [...source.matchAll(/@example\s+\* ```ts\n(.*?)^ *\* ```$/gms)].map(([, lines]) =>
    lines!.replace(/^ *\*/gm, ""),
  );
}

it("every @example in the sources compiles against the package's entry points", () => {
  rmSync(PROJECT, { recursive: true, force: true });
  mkdirSync(PROJECT, { recursive: true });
  const files = readdirSync(join(ROOT, "src"), { recursive: true, encoding: "utf8" });
  let count = 0;
  for (const file of files.filter((name) => name.endsWith(".ts"))) {
    const blocks = examplesOf(file).map((example) => `{\n${example}}\n`);
    count += blocks.length;
    if (blocks.length > 0)
      writeFileSync(join(PROJECT, file.replace(/[\\/]/g, "-")), PRELUDE + blocks.join(""));
  }
  const compilerOptions = { noUnusedLocals: false };
  const config = {
    extends: "../../tsconfig.json",
    compilerOptions,
    include: ["*.ts", "../../src/**/*.d.ts"],
  };
  writeFileSync(join(PROJECT, "tsconfig.json"), JSON.stringify(config));

  const tsc = join(ROOT, "node_modules/typescript/bin/tsc");
  const { status, stdout } = spawnSync(process.execPath, [tsc, "-p", PROJECT], { encoding: "utf8" });

  expect(count).toBeGreaterThan(30);
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
});
