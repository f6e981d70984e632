import { readFile, stat } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { build } from "esbuild";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { deadLinks, pagesBelow } from "../support/repository/markdown-links.ts";
import { TestCa } from "../support/security/test-ca.ts";
import { Project } from "./support/project.ts";
import { run } from "./support/run.ts";

const { nodes, tarball, tools } = inject("place");
const ROOT = join(import.meta.dirname, "../..");
const PROGRAMS = join(import.meta.dirname, "programs");
const toolsRequire = createRequire(join(tools, "package.json"));
const tool = (path: string): string => join(tools, "node_modules", path);

let project: Project;
let output: string;

beforeAll(async () => {
  project = await Project.create();
  output = await project.install(tarball, nodes.oldest);
  await project.copy(PROGRAMS, ".");
});
afterAll(() => project.remove());

const inProject = (...args: string[]) => run(process.execPath, args, { cwd: project.directory });
const packed = (name: string): string => join(project.directory, "node_modules/menagerie", name);

describe("the package", () => {
  test("installs without dependencies or warnings", () => {
    expect(output.trim()).toMatch(/^added 1 package in .*$/);
  });

  test("is small", async () => {
    // This only guards against accidents, such as packing a cache.
    expect((await stat(tarball)).size).toBeLessThan(10_000_000);
  });

  test("has the whole manual", async () => {
    expect(pagesBelow(packed("docs")).toSorted()).toEqual(pagesBelow(join(ROOT, "docs")).toSorted());
  });

  test("has no page with a dead link", () => {
    const pages = pagesBelow(packed("."));
    expect(pages.length).toBeGreaterThan(50);
    expect(deadLinks(packed("."), pages)).toEqual([]);
  });

  test("includes the full licence text of everything that it bundles", async () => {
    const text = await readFile(packed("dist/THIRD-PARTY-LICENCES.txt"), "utf8");
    const [, ...licences] = text.split(/\n-{80}\n/);
    const names = licences.map((licence) => /^\S+/m.exec(licence)?.[0]);
    expect(names).toEqual(expect.arrayContaining(["commander", "fastify", "node-forge", "snappyjs"]));
    for (const licence of licences) expect(licence).toMatch(/Copyright.*"?AS IS"?/is);
    expect(await readFile(packed("LICENSE"), "utf8")).toContain("END OF TERMS AND CONDITIONS");
  });

  test("has the notice with Apache's trademarks, and the security policy", async () => {
    expect(await readFile(packed("NOTICE"), "utf8")).toMatch(/trademarks\s+of\s+The\s+Apache\s+Software/);
    expect((await stat(packed("SECURITY.md"))).size).toBeGreaterThan(0);
  });

  test("has an SBOM of exactly the bundled packages, with their locked versions and no URL", async () => {
    const text = await readFile(packed("dist/sbom.cdx.json"), "utf8");
    const sbom = JSON.parse(text);
    const components: { name: string; group?: string; version: string; purl: string }[] = sbom.components;
    const listed = components.map(
      ({ group, name, version }) => `${group ? `${group}/` : ""}${name} ${version}`,
    );
    const licences = await readFile(packed("dist/THIRD-PARTY-LICENCES.txt"), "utf8");
    const licensed = [...licences.matchAll(/^-{80}\n\n(\S+ \S+) /gm)].map(([, title]) => title);
    expect(listed.toSorted()).toEqual(licensed.toSorted());

    const { packages } = JSON.parse(await readFile(join(ROOT, "package-lock.json"), "utf8"));
    const purls = components.map(({ purl }) => decodeURIComponent(purl));
    // One each from the programs, the vendored files, their dependencies and the dashboard's pages.
    for (const name of ["commander", "fastify", "find-my-way", "@preact/signals"])
      expect(purls).toContain(`pkg:npm/${name}@${packages[`node_modules/${name}`].version}`);
    expect(purls.filter((purl) => /^pkg:npm\/(pino|ajv|vitest|esbuild)@/.test(purl))).toEqual([]);
    expect(sbom).toMatchObject({
      bomFormat: "CycloneDX",
      metadata: { component: { purl: `pkg:npm/menagerie@${packages[""].version}` } },
    });
    expect(text).not.toContain("://");
  });

  test("passes publint", async () => {
    const { publint } = await import(toolsRequire.resolve("publint"));
    const { messages } = await publint({ pkgDir: packed("."), strict: true, pack: false });
    expect(messages).toEqual([]);
  });

  test("has types that every module resolution finds, in the same format as the code", async () => {
    const attw = tool("@arethetypeswrong/cli/dist/index.js");
    expect(await inProject(attw, tarball, "--format", "ascii")).toContain("No problems found");
  });
});

const GREETING = "world true NODEEXISTS function function\n";

describe.each(Object.entries(nodes))("on the %s Node", (_, node) => {
  test.each(["hello.mjs", "hello.cjs"])("%s runs, and nothing else is printed", async (program) => {
    expect(await run(node, [program], { cwd: project.directory, node })).toBe(GREETING);
  });

  test("a server with ioThreads serves TLS, and reserves memory for the threads that can run", async () => {
    const ca = new TestCa();
    await project.write("ca.pem", ca.pem);
    await project.write("key.pem", ca.issue("server"));
    const serve = (count: string) => run(node, ["io-threads.mjs", count], { cwd: project.directory, node });
    const treeLimitOf = (text: string) => Number(/^zk_tree_memory_limit_bytes\t(\d+)/m.exec(text)![1]);
    const threads = node === nodes.newest ? 2 : 0;
    const printed = await serve("2");
    expect(printed).toMatch(/^world\n/);
    expect(printed).toContain(`zk_io_threads\t${threads}\n`);
    expect(treeLimitOf(await serve("0")) - treeLimitOf(printed)).toBe(threads * 32 * 2 ** 20);
  });

  test("import and require give the same classes and functions, under their own names", async () => {
    await project.write(
      "names.cjs",
      `const aliases = { epochOf: "zxidHigh", counterOf: "zxidLow" };
      for (const entry of ["", "/protocol", "/recipes", "/server", "/testing"]) {
        const commonJs = require(\`./node_modules/menagerie/dist\${entry || "/client"}.cjs\`);
        import("menagerie" + entry).then((exported) => {
          for (const [name, value] of Object.entries(exported)) {
            const isRenamed = typeof value === "function" && value.name !== (aliases[name] ?? name);
            if (isRenamed || value !== commonJs[name]) console.log(name, value.name);
          }
        });
      }`,
    );
    expect(await run(node, ["names.cjs"], { cwd: project.directory, node })).toBe("");
  });

  test("the command menagerie runs, and every file that it may load later loads", async () => {
    const options = { cwd: packed("dist/lib"), node };
    expect(await run(node, ["../bin/menagerie.js", "--help"], options)).toContain("Usage: menagerie");
    const loadAll = 'for (const name of fs.readdirSync(".")) require("./" + name)';
    expect(await run(node, ["-e", loadAll], options)).toBe("");
  });

  // Node prints the source line that threw it.
  test("an uncaught error is readable", async () => {
    await project.write(
      "wrong.mjs",
      'import { connect } from "menagerie";\nawait connect("127.0.0.1:port");\n',
    );
    const failure = run(node, ["wrong.mjs"], { cwd: project.directory, node });
    const { message } = await failure.then(
      () => expect.unreachable(),
      (error: Error) => error,
    );
    expect(message).toContain("127.0.0.1:port");
    expect(Math.max(...message.split("\n").map((line) => line.length))).toBeLessThan(1_000);
  });
});

describe("types", () => {
  const common = { strict: true, target: "es2022", types: ["node"], noEmit: true, skipLibCheck: false };
  const old = tool("typescript/bin/tsc");
  const today = join(ROOT, "node_modules/typescript/bin/tsc");
  test.each([
    ["node10", old, "typed.ts", { module: "commonjs", moduleResolution: "node10" }],
    ["node16, from CommonJS", today, "typed.cts", { module: "node16" }],
    ["node16, from an ES module", today, "typed.mts", { module: "node16" }],
    ["nodenext", today, "typed.mts", { module: "nodenext" }],
    ["bundler", today, "typed.ts", { module: "esnext", moduleResolution: "bundler" }],
  ])("%s", async (name, compiler, file, options) => {
    const directory = `types/${name.replaceAll(/\W+/g, "-")}`;
    await project.copy(join(PROGRAMS, "typed.ts"), `${directory}/${file}`);
    const typeRoots = [tool("@types")];
    const config = { compilerOptions: { ...common, ...options, typeRoots }, files: [file] };
    await project.write(`${directory}/tsconfig.json`, JSON.stringify(config));
    expect(await inProject(compiler, "-p", directory)).toBe("");
  });

  test("document each option for editors", async () => {
    const fields = ["options.sessionTimeoutMs", "options.afterExpiry", "server.clientPort", "config.notices"];
    const script = join(import.meta.dirname, "support/hover.cjs");
    const shown = (await inProject(script, tools, "fields.ts", ...fields)).trimEnd().split("\n");
    expect(shown).toEqual([
      expect.stringContaining("The requested session timeout"),
      expect.stringContaining("After a session expires"),
      expect.stringContaining("The bound client port"),
      expect.stringContaining("Notices for the operator"),
    ]);
  });
});

describe("bundlers", () => {
  /** Runs a bundle where no package is installed. */
  async function runBundle(bundle: string): Promise<string> {
    const elsewhere = await Project.create();
    try {
      await elsewhere.copy(join(project.directory, bundle), "bundle");
      return await run(process.execPath, ["bundle/main.js"], { cwd: elsewhere.directory });
    } finally {
      await elsewhere.remove();
    }
  }

  test.each([
    ["hello.mjs", "esm"],
    ["hello.cjs", "cjs"],
  ] as const)("esbuild: %s as %s", async (program, format) => {
    const bundle = `esbuild-${program}-${format}`;
    const { warnings } = await build({
      absWorkingDir: project.directory,
      entryPoints: { main: program },
      outdir: bundle,
      bundle: true,
      platform: "node",
      format,
      logLevel: "silent",
    });
    expect(warnings).toEqual([]);
    await project.write(
      `${bundle}/package.json`,
      `{ "type": "${format === "esm" ? "module" : "commonjs"}" }`,
    );
    expect(await runBundle(bundle)).toBe(GREETING);
  });

  test.each(["hello.mjs", "hello.cjs"])("webpack: %s", async (program) => {
    const script = join(import.meta.dirname, "support/webpack.cjs");
    expect(await inProject(script, tools, `./${program}`, `webpack-${program}`)).toBe("");
    expect(await runBundle(`webpack-${program}`)).toBe(GREETING);
  });
});

describe("test frameworks, with their own fake timers", () => {
  beforeAll(() => project.copy(join(ROOT, "test/support/fake-timers"), "timers"));

  test("Jest", async () => {
    const options = [
      "--rootDir",
      "timers",
      "--testMatch",
      "**/jest.test.cjs",
      "--moduleFileExtensions",
      "cjs",
      "js",
    ];
    expect(await inProject(tool("jest/bin/jest.js"), ...options)).toMatch(/Tests: +\d+ passed, \d+ total/);
  });

  test("node:test", async () => {
    expect(await inProject("--test", "timers/node-test.mjs")).toMatch(/fail 0\n/);
  });
});

test("Vitest", async () => {
  const program = `
    import { connect } from "menagerie";
    import { startTestServer } from "menagerie/testing";
    test("a znode", async () => {
      const server = await startTestServer();
      const zk = await connect(server.connectString);
      expect((await zk.create("/a")).path).toBe("/a");
      await zk.close();
      await server.close();
    });`;
  await project.write("znode.test.js", program);
  const vitest = join(ROOT, "node_modules/vitest/vitest.mjs");
  expect(await inProject(vitest, "run", "--globals", "znode")).toMatch(/Tests +1 passed \(1\)/);
});
