// Which starts of a standalone server are refused, and which are not (docs/internals/repair.md#a-missing-log).
import { cpSync, mkdirSync, readdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { connect, parseAcl } from "../../../src/client/index.ts";
import { logNames } from "../../../src/storage/directory/file-names.ts";
import { LOG_MARK } from "../../../src/storage/directory/log-mark.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import {
  startInProcessServer,
  stopInProcessServers,
  temporaryDirectory,
} from "../../support/servers/test-server.ts";

type Entries = Readonly<Record<string, string>> & { readonly dataDir: string };

afterEach(stopInProcessServers);

/** Creates znodes, and returns the names of all. */
async function namesAfter(port: number, ...paths: string[]): Promise<string[]> {
  await using zk = await connect(`127.0.0.1:${port}`);
  for (const path of paths) await zk.create(path);
  await zk.sync("/");
  return (await zk.children("/")).children.filter((name) => name !== "zookeeper").sort();
}

/** Runs a standalone server for one call of {@link namesAfter}. Each run begins a log file. */
async function run(entries: Entries, ...paths: string[]): Promise<string[]> {
  const { server, port } = await startInProcessServer(entries);
  return await namesAfter(port, ...paths).finally(() => server.close());
}

/** Expects a refusal, and deletes the one file that it names. */
async function confirm(entries: Entries, finding: string): Promise<void> {
  const message = String(await run(entries).catch((error: Error) => error.message));
  expect(message).toContain(finding);
  expect(message).not.toMatch(/epoch/i);
  rmSync(/delete (\S+)\.$/.exec(message)![1]!);
}

function newDirectory(): string {
  const directory = temporaryDirectory("starts");
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function logsIn(directory: string): string[] {
  const folder = join(directory, "version-2");
  return logNames(readdirSync(folder)).map(({ name }) => join(folder, name));
}

function remove(directory: string, names: RegExp): void {
  const folder = join(directory, "version-2");
  for (const name of readdirSync(folder)) if (names.test(name)) rmSync(join(folder, name));
}

function configOf({ dataDir }: Entries): string {
  const file = join(newDirectory(), "zoo.cfg");
  writeFileSync(file, `dataDir=${dataDir}\nclientPort=2181\n`);
  return file;
}

async function outputOf(...words: string[]): Promise<string> {
  const { out, err } = await runMenagerie(words);
  return (out + err).replace(/\s+/g, " ");
}

describe("a standalone server with two log files", () => {
  async function stoppedServer(more: Readonly<Record<string, string>> = {}): Promise<Entries> {
    const entries = { dataDir: newDirectory(), ...more };
    await run(entries, "/a");
    await run(entries, "/b");
    return entries;
  }

  it.each<[string, (dataDir: string) => void, string[]]>([
    ["its logs", (dataDir) => remove(dataDir, /^log\./), []],
    ["every file with `log` in its name", (dataDir) => remove(dataDir, /log/), []],
    ["its newest log", (dataDir) => rmSync(logsIn(dataDir).at(-1)!), ["a"]],
  ])("refuses to start without %s, until that is confirmed", async (_, lose, left) => {
    const entries = await stoppedServer();
    lose(entries.dataDir);
    for (const command of ["check", "doctor"])
      expect(await outputOf(command, configOf(entries))).toContain("had a log");
    await confirm(entries, "had a log");
    expect(await run(entries)).toEqual(left);
  });

  it("refuses to start after its log was deleted while it ran", async () => {
    const entries = await stoppedServer();
    const { server, port } = await startInProcessServer(entries);
    await namesAfter(port, "/c");
    rmSync(logsIn(entries.dataDir).at(-1)!);
    await namesAfter(port, "/d");
    await server.close();
    await expect(run(entries)).rejects.toThrow("had a log");
  });

  it("refuses to start without a log that the admin command `snapshot` has not rolled", async () => {
    const entries = await stoppedServer();
    const { server, port } = await startInProcessServer({
      ...entries,
      "admin.enableServer": "true",
      "admin.serverPort": "0",
      "admin.serverAddress": "127.0.0.1",
    });
    await using zk = await connect(`127.0.0.1:${port}`, {
      auth: [{ scheme: "digest", auth: "root:s3cr3t" }],
    });
    await zk.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cr"));
    const response = await fetch(`http://127.0.0.1:${server.adminPort}/commands/snapshot?streaming=false`, {
      headers: { Authorization: "digest root:s3cr3t" },
    });
    expect(response.status).toBe(200);
    await zk.create("/c");
    await zk.close();
    await server.close();
    remove(entries.dataDir, /^log\./);
    await expect(run(entries)).rejects.toThrow("had a log");
  });

  it("refuses to start without its log volume, with forceSync=no too", async () => {
    const dataLogDir = newDirectory();
    const entries = await stoppedServer({ dataLogDir, forceSync: "no" });
    rmSync(join(dataLogDir, "version-2"), { recursive: true });
    await expect(run(entries)).rejects.toThrow("had a log");
  });

  it("marks the logs of another program before it writes any", async () => {
    const entries = await stoppedServer();
    remove(entries.dataDir, /^safety\./);
    await (await startInProcessServer(entries)).server.close();
    remove(entries.dataDir, /^log\./);
    await expect(run(entries)).rejects.toThrow("had a log");
  });

  it("serves an older copy of its log volume, unless a file has begun since", async () => {
    const [dataLogDir, copy] = [newDirectory(), newDirectory()];
    const entries = await stoppedServer({ dataLogDir });
    const { server, port } = await startInProcessServer(entries);
    await namesAfter(port, "/c");
    cpSync(join(dataLogDir, "version-2"), join(copy, "version-2"), { recursive: true });
    await namesAfter(port, "/d");
    await server.close();
    expect(await run({ ...entries, dataLogDir: copy })).toEqual(["a", "b", "c"]);
    await expect(run(entries)).rejects.toThrow("older copy");
  });

  it("serves if its newest log is empty, also after a crash that follows the removal of that file", async () => {
    const entries = await stoppedServer();
    const newest = logsIn(entries.dataDir).at(-1)!;
    truncateSync(newest);
    await (await startInProcessServer(entries)).server.close();
    rmSync(newest);
    expect(await run(entries)).toEqual(["a"]);
  });

  it("serves if the mark cannot be written, and after the marked file was purged", async () => {
    const entries = await stoppedServer();
    const marked = logsIn(entries.dataDir);
    mkdirSync(join(entries.dataDir, "version-2", `${LOG_MARK}.tmp`));
    await run({ ...entries, snapCount: "2" }, "/c", "/d", "/e");
    for (const path of marked) rmSync(path);
    expect(await run(entries)).toEqual(["a", "b", "c", "d", "e"]);
  });

  it("serves after `recover --keep`", async () => {
    const entries = await stoppedServer();
    expect(await runMenagerie(["recover", configOf(entries), "--keep", "0", "--yes"])).toMatchObject({
      code: 0,
    });
    expect(await run(entries)).toEqual(["a", "b"]);
  });
});

describe("the directory of a member", () => {
  /** Server 1 begins alone, as in Apache's tutorials, and is stopped after the ensemble has written. */
  async function formerMember() {
    const ensemble = await InProcessEnsemble.create(3);
    onTestFinished(() => ensemble.end());
    const entries = { dataDir: ensemble.member(1).dataDir };
    const through = (id: number, ...paths: string[]) => namesAfter(ensemble.member(id).clientPort, ...paths);
    await run(entries, "/first");
    await ensemble.start(1, 2);
    await ensemble.untilServing();
    await ensemble.start(3);
    await ensemble.untilServing();
    expect(await through(1, "/before")).toEqual(["before", "first"]);
    await ensemble.stop(1);
    return { ensemble, entries, through };
  }

  it.each(["the step that the refusal names", "the deletion of its epoch files"])(
    "runs alone after %s, and agrees with the ensemble after its return",
    async (step) => {
      const { ensemble, entries, through } = await formerMember();
      expect(await outputOf("check", configOf(entries))).toContain("belongs to a member");
      expect(await outputOf("doctor", configOf(entries))).toContain("delete safety.committed");
      if (step.includes("refusal")) await confirm(entries, "belongs to a member");
      else remove(entries.dataDir, /Epoch$/);
      expect(await run(entries, "/alone")).toEqual(["alone", "before", "first"]);
      expect(await run(entries)).toContain("alone");
      await ensemble.untilServing();
      const together = await through(2, "/t1", "/t2", "/t3", "/t4", "/t5", "/t6");
      await ensemble.start(1);
      await ensemble.untilServing();
      expect([await through(1), await through(3)]).toEqual([together, together]);
      await ensemble.stop(1);
      await expect(run(entries)).rejects.toThrow("belongs to a member");
    },
  );
});
