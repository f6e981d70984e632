import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import { transform } from "esbuild";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { installCached } from "../../scripts/install-cached.mjs";
import { RunningProgram } from "../support/processes/running-program.ts";
import { Project } from "./support/project.ts";
import { environment, run } from "./support/run.ts";

const { clone, nodes, tarball } = inject("place");
const place = { node: nodes.newest };

/** Name and hash of each file below a directory. */
async function contents(directory: string): Promise<string[]> {
  const files = (await readdir(directory, { recursive: true, withFileTypes: true })).filter((file) =>
    file.isFile(),
  );
  const lines = files.map(async (file) => {
    const path = join(file.parentPath, file.name);
    const hash = createHash("sha256")
      .update(await readFile(path))
      .digest("hex");
    return `${path.slice(directory.length)} ${hash}`;
  });
  return (await Promise.all(lines)).sort();
}

// npm 12 refuses git URLs by default.
describe.each(["11.21.3", "12.2.3"])("with npm %s", (version) => {
  let project: Project;
  let messages: string;
  let shell: (command: string) => Promise<string>;

  beforeAll(async () => {
    project = await Project.create();
    const npm = join(installCached(`npm-${version}`, { npm: version }), "node_modules/.bin");
    const env = { PATH: `${npm}${delimiter}${environment(place).PATH}` };
    shell = (command) => run("sh", ["-ec", command], { cwd: project.directory, env });
    expect((await shell("npm --version")).trim()).toBe(version);
    const readme = await readFile(join(clone, "README.md"), "utf8");
    const commands = readme.match(/(?<=`)npm [^`]*(allow-git|git\+URL)[^`]*/g)!.join("\n");
    messages = await shell(commands.replace("git+URL", `git+${pathToFileURL(clone)}`));
  });
  afterAll(async () => {
    await project.remove();
  });

  test("a git URL installs the same files as the tarball, without warnings", async () => {
    expect(messages.trim()).toMatch(/^added 1 package in .*$/);
    const other = await Project.create();
    try {
      await other.install(tarball);
      const installed = (of: Project) => contents(join(of.directory, "node_modules/menagerie"));
      expect(await installed(project)).toEqual(await installed(other));
    } finally {
      await other.remove();
    }
  });

  test("its programs serve, and the first example of the manual and the shell talk to them", async () => {
    const { directory: cwd } = project;
    const args = ["server", "--quickstart", "--port", "0", "--admin-port", "0"];
    const bin = (name: string): string => join(cwd, "node_modules/.bin", name);
    const server = new RunningProgram([bin("menagerie"), ...args], { cwd, env: environment(place) });
    const [address] = await server.prints(/127\.0\.0\.1:\d+(?=\D)/);

    const page = await readFile(
      join(cwd, "node_modules/menagerie/docs/getting-started/quickstart.md"),
      "utf8",
    );
    const [, example] = /```ts\n(.*?)```/s.exec(page) ?? [];
    const { code } = await transform(example!, { loader: "ts" });
    await project.write("hello.mjs", code.replace("127.0.0.1:2181", address));
    for (const node of [nodes.oldest, nodes.newest]) {
      const output = await run(node, ["hello.mjs"], { cwd, node });
      expect(output).toContain("postgres://old");
      expect(output).toContain("dataChanged /config/db");
    }
    expect(await run(bin("zkCli"), ["-server", address, "ls", "/"], { cwd, ...place })).toContain(
      "[zookeeper]",
    );
    const script = join(cwd, "node_modules/menagerie/bin/zkCli.sh");
    expect(await run(script, ["-server", address, "ls", "/"], { cwd, ...place })).toContain("[zookeeper]");
  });

  test("the project can be installed again from its lock file", async () => {
    expect((await shell("npm ci")).trim()).toMatch(/^added 1 package in .*$/);
  });
});
