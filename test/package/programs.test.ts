import { join } from "node:path";
import { build, transform } from "esbuild";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { startTestServer, type TestServer } from "../../src/testing/index.ts";
import { EXAMPLES } from "../support/repository/examples.ts";
import { manualPrograms } from "./support/manual-programs.ts";
import { Project } from "./support/project.ts";
import { extractReleasedManual } from "./support/released-manual.ts";
import { run } from "./support/run.ts";

const { nodes, tarball } = inject("place");
const ROOT = join(import.meta.dirname, "../..");

let project: Project;
let server: TestServer;

beforeAll(async () => {
  [project, server] = await Promise.all([Project.create(), startTestServer()]);
  await project.install(tarball);
  extractReleasedManual(join(project.directory, "released"));
});
afterAll(() => Promise.all([project.remove(), server.close()]));

/**
 * Runs programs sequentially in one process, each twice, because one run's leftovers must not disturb the next. It
 * stops at the first failure, since later programs could wait forever for its effects.
 */
const RUNNER = `
for (const name of process.argv.slice(2)) {
  for (const time of ["first", "second"]) {
    try {
      await import(\`./pages/\${name}?\${time}\`);
    } catch (error) {
      console.log("failed:", name, time, error);
      process.exit(1);
    }
  }
}
console.log("all have run");
`;

test("the TypeScript programs of the README and the manual compile with the defaults of tsc --init", async () => {
  const pages = await manualPrograms(ROOT, "ts");
  expect(pages.size).toBeGreaterThan(2);
  for (const [name, program] of pages) await project.write(`typed/${name}`, program);
  const tsc = (...args: string[]) =>
    run(process.execPath, [join(ROOT, "node_modules/typescript/bin/tsc"), ...args], {
      cwd: join(project.directory, "typed"),
    });
  await tsc("--init");
  expect(await tsc("--noEmit", "--strict")).toBe("");
});

describe.each(Object.entries(nodes))("on the %s Node, twice on one server", (_, node) => {
  test.each(["today's", "the last release's"])(
    "every program of %s README and manual runs",
    async (whose) => {
      const root = whose === "today's" ? ROOT : join(project.directory, "released");
      const pages = await manualPrograms(root, "js");
      for (const [name, program] of await manualPrograms(root, "ts")) {
        const { code } = await transform(program, { loader: "ts", target: "node26" });
        pages.set(name.replace(/ts$/, "js"), code);
      }
      expect(pages.size).toBeGreaterThan(20);
      for (const [name, program] of pages) {
        await project.write(`pages/${name}`, program.replaceAll("127.0.0.1:2181", server.connectString));
      }
      await project.write("runner.mjs", RUNNER);
      const output = await run(node, ["runner.mjs", ...pages.keys()], { cwd: project.directory, node });
      expect(output).toContain("\nall have run\n");
    },
  );

  test("every example runs with the package", async () => {
    const names = Object.keys(EXAMPLES);
    const lines = [
      'import { emptyPlace } from "./examples/example-context.ts";',
      ...names.map((name, i) => `import example${i} from "./examples/${name}.ts";`),
      `const examples = Object.entries({ ${names.map((name, i) => `"${name}": example${i}`).join(", ")} });`,
      "const signal = new AbortController().signal;",
      "for (const _time of [1, 2]) for (const [name, example] of examples)",
      "  await example({ servers: await emptyPlace(process.argv[2]!, name), print: console.log, args: [], signal });",
    ];
    await build({
      stdin: { contents: lines.join("\n"), resolveDir: ROOT, loader: "ts" },
      outfile: join(project.directory, "examples.mjs"),
      bundle: true,
      // Other libraries, such as the one for schemas, are bundled.
      external: ["menagerie"],
      // This checkout's own file maps "menagerie" to the sources.
      tsconfigRaw: {},
      format: "esm",
      platform: "node",
      target: "node26",
    });
    const output = await run(node, ["examples.mjs", server.connectString], { cwd: project.directory, node });
    const half = output.slice(0, output.length / 2);
    expect(half).toContain("12 deposits of 10 by three clients: 120");
    expect(output).toBe(half + half);
  });

  test("npm run example -- NAME --servers HOST:PORT", async () => {
    const args = [join(ROOT, "scripts/example.mjs"), "naming-service", "--servers", server.connectString];
    const first = await run(node, args, { cwd: ROOT, node });
    expect(first).not.toBe("");
    expect(await run(node, args, { cwd: ROOT, node })).toBe(first);
  });
});
