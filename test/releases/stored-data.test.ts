import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { inspect } from "../../src/actions/inspect.ts";
import { connect } from "../../src/client/index.ts";
import { loadConfig } from "../../src/config/load.ts";
import { liveConfig, WorkerQueue } from "../../src/recipes/index.ts";
import { nodeClock } from "../../src/server/node-ports.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { startMarkedServer } from "../support/release/marked-server.ts";
import { RELEASES, recordedLines } from "../support/release/releases.ts";
import {
  fill,
  listing,
  menagerie,
  OWNER,
  PASSWORD,
  rule,
  SETTINGS,
  seedConfig,
  shell,
} from "../support/release/stored-data.ts";
import { replace } from "../support/replace.ts";
import { InProcessEnsemble } from "../support/servers/in-process-ensemble.ts";
import { RecordedLog, temporaryDirectory } from "../support/servers/test-server.ts";
import { until } from "../support/until.ts";

const parsed = (lines: string[]): object[] => lines.map((line) => JSON.parse(line));

function newDirectory(): string {
  const directory = temporaryDirectory("release");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Restores a backup into a new data directory, and lists what a server finds there. */
async function restored(location: string, ...flags: string[]): Promise<string[]> {
  const dataDir = join(newDirectory(), "restored");
  await menagerie(["restore", location, "--data-dir", dataDir, "--keep-sessions", ...flags]);
  await using server = await startTestServer({ storage: "disk", dataDir, settings: SETTINGS });
  return await listing(await server.connect(OWNER));
}

describe.each(RELEASES)("what $commit stored", (release) => {
  const recorded = (name: string): string[] => recordedLines(release, name);
  const toolFile = (name: string): string => join(release.recording, "tools", name);

  /** Copies recorded files into a data directory. */
  function dataDirOf(name: string, dataDir = newDirectory()): string {
    cpSync(join(release.recording, name), join(dataDir, "version-2"), { recursive: true });
    return dataDir;
  }

  it.each(["plain", "gz", "snappy"])("a killed server with %s snapshots opens", async (name) => {
    const log = new RecordedLog();
    const dataDir = dataDirOf(name);
    await using server = await startTestServer({ storage: "disk", dataDir, settings: SETTINGS, log });
    // The log alone holds everything, so only a warning would reveal a snapshot that was skipped.
    expect([...log.messages("warn"), ...log.messages("error")].join("\n")).not.toMatch(/snapshot|digest/);
    const zk = await server.connect(OWNER);
    expect(await listing(zk)).toEqual(recorded(`${name}.txt`));

    await fill(zk, "/new");
    const written = await listing(zk);
    await server.restart();
    expect(await listing(await server.connect(OWNER))).toEqual(written);
  });

  it("a killed ensemble in which one member is an epoch behind opens", async () => {
    const ensemble = await InProcessEnsemble.create(3, SETTINGS);
    onTestFinished(() => ensemble.end());
    for (const id of ensemble.ids) dataDirOf(`member-${id}`, ensemble.member(id).dataDir);
    if (release.hasStagedFiles)
      expect(
        ensemble.ids.flatMap((id) => readdirSync(join(ensemble.member(id).dataDir, "version-2"))),
      ).toContain("safety.next.acceptedEpoch");
    await ensemble.start();
    await ensemble.untilServing();
    for (const id of ensemble.ids) {
      await using zk = await connect(`127.0.0.1:${ensemble.member(id).clientPort}`, OWNER);
      expect(await listing(zk)).toEqual(recorded("ensemble.txt"));
    }
  });

  it("a data directory can be backed up and restored", async () => {
    const backups = join(newDirectory(), "backups");
    await menagerie(["backup", backups, "--data-dir", dataDirOf("plain")]);
    expect(await restored(backups)).toEqual(recorded("plain.txt"));
  });

  it("an export imports with its data and ACLs", async () => {
    await using server = await startTestServer();
    await shell(server.connectString, `import ${toolFile("export.json")}`);
    const withoutStat = (line: string): string => line.replace(/ aversion=.*/, "");
    const exported = recorded("plain.txt").filter((line) => !line.includes("/ephemeral "));
    expect((await listing(await server.connect(OWNER))).map(withoutStat)).toEqual(exported.map(withoutStat));
  });

  if (!release.hasOperatorFiles) return;

  it("a full and an incremental backup verify and restore", async () => {
    await menagerie(["backup", "verify", toolFile("backups")]);
    expect(await restored(toolFile("backups"))).toEqual(recorded("tools/later.txt"));
  });

  it("an encrypted backup restores", async () => {
    const lines = await restored(toolFile("encrypted.backup"), "--password-file", toolFile("password"));
    expect(lines).toEqual(recorded("tools/later.txt"));
  });

  it("a data directory with a history index has the same history", async () => {
    const dataDir = dataDirOf("tools/indexed");
    const index = join(dataDir, "version-2/history");
    expect(readdirSync(index)).toContainEqual(expect.stringMatching(/^index\./));
    const output = await menagerie([
      "history",
      "/a",
      "-R",
      "--json",
      "--data-dir",
      dataDir,
      "--index-dir",
      index,
    ]);
    expect(parsed(output.trimEnd().split("\n"))).toMatchObject(parsed(recorded("tools/history.jsonl")));
  });

  it("a password file accepts its user only with the right password", async () => {
    const settings = {
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      "sasl.passwordFile": join(newDirectory(), "users"),
    };
    cpSync(toolFile("users"), settings["sasl.passwordFile"]);
    await using server = await startTestServer({ storage: "disk", settings });
    const logIn = (password: string) =>
      server.connect({ sasl: { mechanism: "DIGEST-MD5", username: "ann", password } });
    expect(await (await logIn(PASSWORD)).whoAmI()).toContainEqual({ scheme: "sasl", user: "ann" });
    await expect(logIn("wrong")).rejects.toMatchObject({ name: "AuthFailedError" });
  });

  if (!release.hasRecoveryFiles) return;

  it("a recovery report is accepted, and today's report of the same files says no less", async () => {
    const dataDir = dataDirOf("member-2");
    writeFileSync(join(dataDir, "myid"), "2");
    const today = (await menagerie(["recover", dataDir, "--json"])).replace(
      /"location":"[^"]*"/,
      '"location":"/data on zk2"',
    );
    expect(JSON.parse(today)).toMatchObject(JSON.parse(recorded("tools/report.json").join("")));
    expect(await menagerie(["recover", toolFile("report.json")])).toMatch(/server 2/i);
  });

  it("a redacted value stays hidden", async () => {
    await using server = await startTestServer({ storage: "disk", dataDir: dataDirOf("tools/redacted") });
    const { out, err } = await runMenagerie(["history", "/key", "--server", server.connectString]);
    expect([out.includes("leaked"), err.includes("redacted")]).toEqual([false, true]);
  });

  it("a member list is used", () => {
    const dataDir = newDirectory();
    for (const name of readdirSync(toolFile("seed")))
      writeFileSync(
        join(dataDir, name),
        readFileSync(toolFile(`seed/${name}`), "utf8").replaceAll("DATA_DIR", dataDir),
      );
    writeFileSync(join(dataDir, "zoo.cfg"), seedConfig(dataDir));
    const { joining, ensemble } = loadConfig(join(dataDir, "zoo.cfg"));
    expect([joining?.membersFrom, ensemble.membership?.servers.map(({ id }) => id)]).toEqual([
      "members.cfg",
      [1],
    ]);
  });

  if (!release.hasFeatureFiles) return;

  it("doubtful set-aside txns stay out of the tree, and are readable after a start and a purge", async () => {
    const dataDir = dataDirOf("tools/set-aside");
    await using server = await startTestServer({ storage: "disk", dataDir, settings: SETTINGS });
    const kept = recorded("plain.txt").filter((line) => !line.startsWith("/c"));
    expect(await listing(await server.connect(OWNER))).toEqual(kept);
    await server.stop();
    await menagerie(["purge", dataDir, "-n", "3"]);
    const output = await menagerie(["log", dataDir, "--set-aside", "--json"]);
    expect(parsed(output.trimEnd().split("\n"))).toMatchObject(parsed(recorded("tools/set-aside.jsonl")));
  });

  it("rules are listed and enforced", async () => {
    await using server = await startTestServer({ storage: "disk", dataDir: dataDirOf("tools/rules") });
    const { rules } = JSON.parse(recorded("tools/rules.json").join(""));
    expect(JSON.parse(await rule(server.connectString, "list --json"))).toMatchObject({ rules });
    const zk = await server.connect();
    await expect(zk.set("/restricted", "x")).rejects.toMatchObject({ code: "NOAUTH" });
    await zk.set("/reported", "x");
  });

  it("a worker queue keeps its jobs, their order and attempts, and its dead letters", async () => {
    await using server = await startTestServer({ storage: "disk", dataDir: dataDirOf("tools/worker-queue") });
    const queue = new WorkerQueue<{ name: string }>(await server.connect(), "/jobs");
    const letters = await queue.deadLetters();
    expect(letters).toMatchObject([{ value: { name: "dead" }, attempts: 1, error: "out of paper" }]);
    await queue.retry(letters[0]!.id);
    const attempts: string[] = [];
    await using _worker = queue.work(({ name }, { attempt }) => attempts.push(`${name} ${attempt}`));
    await queue.drained();
    expect(attempts).toEqual(["urgent 1", "failed 2", "new 1", "dead 1"]);
  });

  if (!release.hasRecipeFiles) return;

  it("delayed jobs keep their due times, priorities and attempts", async () => {
    await using server = await startTestServer({ storage: "disk", dataDir: dataDirOf("tools/delayed-jobs") });
    const queue = new WorkerQueue<string>(await server.connect(), "/jobs");
    const attempts: string[] = [];
    await using worker = queue.work((name, { attempt }) => attempts.push(`${name} ${attempt}`));
    await until("the due jobs have run", () => attempts.length >= 3, 40_000);
    await worker.stop();
    expect(attempts).toEqual(["urgent 1", "failed 2", "due 1"]);
    expect(await queue.size()).toBe(1);
  });

  it("the cache file of liveConfig provides the value of a missing znode", async () => {
    await using server = await startTestServer();
    const cacheFile = join(newDirectory(), "config");
    cpSync(toolFile("live-config"), cacheFile);
    await using config = await liveConfig(await server.connect(), "/config", { cacheFile });
    expect([config.source, config.value]).toEqual(["file", { name: "dépôt 数据", pool: 10 }]);
  });

  if (!release.hasExportedCounters) return;

  it("an export restores its sequence counters", async () => {
    await using server = await startTestServer();
    await shell(server.connectString, `import ${toolFile("counters.json")}`);
    const zk = await server.connect();
    expect((await zk.create("/ids/n-", { mode: "persistent-sequential" })).path).toBe("/ids/n-0000000007");
  });

  if (!release.hasMarksAndKeys) return;

  it("an export restores its containers and TTLs", async () => {
    await using server = await startTestServer();
    await shell(server.connectString, `import ${toolFile("export.json")}`);
    const zk = await server.connect();
    expect([await inspect(zk, "znode", "/a/container"), await inspect(zk, "znode", "/a/ttl")]).toMatchObject([
      { mode: "container" },
      { mode: "persistent-ttl", ttlMs: 60_000 },
    ]);
  });

  /** Copies these folders of the server that had a separate log directory and scheduled backups. */
  function markedServerWith(...folders: string[]): string {
    const root = newDirectory();
    for (const name of folders) cpSync(toolFile(`marks/${name}`), join(root, name), { recursive: true });
    const last = join(root, "data/backup.last");
    writeFileSync(last, readFileSync(last, "utf8").replace("ROOT", root));
    return root;
  }

  it("a server with a separate log directory opens, and continues its scheduled backups", async () => {
    const log = new RecordedLog();
    const server = await startMarkedServer(markedServerWith("data", "log", "backups"), log);
    onTestFinished(() => server.close());
    await using zk = await connect(`127.0.0.1:${server.clientPort}`);
    expect((await zk.getText("/logged")).value).toBe("kept");
    await until("a backup is stored", () => log.messages("info").join().includes("backup is stored"), 40_000);
    expect(log.messages("error")).toEqual([]);
  });

  it("safety.log-elsewhere refuses a start without the log", async () => {
    await expect(startMarkedServer(markedServerWith("data", "backups"))).rejects.toThrow("had a log");
  });

  it("backup.last reveals a location that has lost its files", async () => {
    const log = new RecordedLog();
    const server = await startMarkedServer(markedServerWith("data", "log"), log);
    onTestFinished(() => server.close());
    await until("the backup has failed", () => log.messages("error").length > 0, 40_000);
    expect(log.messages("error")).toEqual([expect.stringContaining("have vanished")]);
  });

  it("a queue keeps its pause, and the keys of its finished, retried, waiting and delayed jobs", async () => {
    await using server = await startTestServer({ storage: "disk", dataDir: dataDirOf("tools/keyed-jobs") });
    const { out } = await runMenagerie(["apps", "/jobs", "--json", "--server", server.connectString]);
    expect(JSON.parse(out).applications[0].paused).toMatchObject({ pausedBy: "ann" });
    const zk = await server.connect();
    // The key of a finished job expires after ten minutes, so the server returns to the time of the recording.
    const { ctime } = (await zk.exists("/jobs"))!;
    const { now } = nodeClock;
    replace(nodeClock, "now", () => ({ ...now(), wallMs: ctime }));
    const queue = new WorkerQueue<string>(zk, "/jobs");
    const ids = JSON.parse(recorded("tools/keyed-jobs.json").join(""));
    for (const key of Object.keys(ids)) expect(await queue.put("repeated", { key })).toBe(ids[key]);
    await queue.resume();
    const ran: string[] = [];
    await using worker = queue.work((value) => ran.push(value));
    await until("the due jobs have run", () => ran.length >= 2, 40_000);
    await worker.stop();
    expect([ran, await queue.size()]).toEqual([["retried", "waiting dépôt 数据"], 1]);
  });
});
