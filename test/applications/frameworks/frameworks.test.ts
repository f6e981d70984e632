// Runs the programs and commands of docs/guides/frameworks.md in a user's project, with the packed package.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { Project } from "../../package/support/project.ts";
import { environment, run } from "../../package/support/run.ts";
import { freePort } from "../../support/free-port.ts";
import { readDocs, tableWith } from "../../support/repository/generated-section.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { until } from "../../support/until.ts";

const PAGE = readDocs("guides/frameworks.md");
const PACKAGES = [
  ...["@nestjs/common@11", "@nestjs/core@11", "reflect-metadata", "rxjs"],
  ...["next@16", "react@19", "react-dom@19", "typescript@5", "@types/node@26", "@types/react@19"],
  ...["esbuild", "webpack@5", "webpack-cli@6"],
];
const env = { NEXT_TELEMETRY_DISABLED: "1" };
const WAIT_MS = 120_000;

let project: Project;
let server: TestServer;

const inProject = (line: string) => run("sh", ["-c", line], { cwd: project.directory, env });

beforeAll(async () => {
  [project, server] = await Promise.all([Project.create(), startTestServer()]);
  const packed = await run("npm", ["pack", "--silent", "--pack-destination", project.directory], {
    cwd: REPOSITORY,
  });
  await inProject(`npm install --no-audit ./${packed.trim().split("\n").at(-1)} ${PACKAGES.join(" ")}`);
}, 900_000);
afterAll(() => Promise.all([project.remove(), server.close()]), WAIT_MS);

/** Saves the program that the page shows for this file. */
async function save(file: string, folder: string): Promise<void> {
  const program = PAGE.split(`// ${file}\n`)[1]!.split("```")[0]!;
  await project.write(join(folder, file), program.replaceAll("127.0.0.1:2181", server.connectString));
}

function start(...args: string[]) {
  const child = spawn(process.execPath, args, { cwd: project.directory, env: environment({ env }) });
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  return { child, printed: (text: string) => until(text, () => output.includes(text), WAIT_MS) };
}

test("NestJS finishes a running job at SIGTERM, and closes its session", async () => {
  await save("src/main.ts", "nest");
  const decorators = "--experimentalDecorators --emitDecoratorMetadata";
  await inProject(`npx tsc nest/src/main.ts --strict --skipLibCheck --module nodenext ${decorators}`);
  const zk = await server.connect();
  const queue = new WorkerQueue<string>(zk, "/queues/mails");
  await queue.put("ada@example.com");
  const { child, printed } = start("nest/src/main.js");
  await printed("sending to ada@example.com");
  child.kill("SIGTERM");
  await once(child, "exit");
  expect([await queue.size(), await zk.countDescendants("/queues/mails/taken")]).toEqual([0, 0]);
});

test("Next.js builds without configuration, and counts 20 concurrent requests under a lock", async () => {
  await save("app/count/route.ts", "");
  await project.write("tsconfig.json", '{ "include": ["app"], "compilerOptions": { "strict": true } }');
  await inProject("npx next build");
  const port = String(await freePort());
  await start("node_modules/next/dist/bin/next", "start", "-H", "127.0.0.1", "-p", port).printed("Ready");
  const post = async () => (await fetch(`http://127.0.0.1:${port}/count`, { method: "POST" })).json();
  const counts = (await Promise.all(Array.from({ length: 20 }, post))) as { count: number }[];
  expect(counts.map(({ count }) => count).sort((a, b) => a - b)).toEqual(counts.map((_, at) => at + 1));
});

test.each(tableWith(PAGE, "esbuild"))("the bundle of %s runs without node_modules", async (_, command) => {
  const program = /```js\n(.*?)```/s.exec(readDocs("guides/queues.md"))![1]!;
  await project.write("app.mjs", program.replaceAll("127.0.0.1:2181", server.connectString));
  await inProject(`rm -rf out && ${command!.replaceAll("`", "")}`);
  const alone = await Project.create();
  onTestFinished(() => alone.remove());
  await alone.copy(join(project.directory, "out"), "out");
  expect(await run("sh", ["-c", "node out/app.*js"], { cwd: alone.directory })).toContain("sending {");
});
