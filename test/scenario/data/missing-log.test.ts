// A lost log is never served, a snapshot that never had a log starts, and a member repairs itself.
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { logNames } from "../../../src/storage/directory/file-names.ts";
import { runRecover } from "../../../src/tools/recover/run-recover.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runTool } from "../../support/clients/tool-run.ts";
import { range } from "../../support/data/storage.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import {
  startInProcessServer,
  stopInProcessServers,
  temporaryDirectory,
} from "../../support/servers/test-server.ts";

const COUNT = 10;

afterEach(stopInProcessServers);

async function fill(port: number): Promise<void> {
  await using zk = await connect(`127.0.0.1:${port}`);
  await Promise.all(range(1, COUNT).map((number) => zk.create(`/n${number}`)));
}

async function countOn(port: number): Promise<number> {
  await using zk = await connect(`127.0.0.1:${port}`);
  return (await zk.children("/")).children.filter((name) => name !== "zookeeper").length;
}

function newDirectories(): { root: string; dataDir: string; dataLogDir: string } {
  const root = temporaryDirectory("volumes");
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  return { root, dataDir: join(root, "data"), dataLogDir: join(root, "log") };
}

async function served(entries: Readonly<Record<string, string>>): Promise<number> {
  const { server, port } = await startInProcessServer(entries);
  return await countOn(port).finally(() => server.close());
}

describe("a standalone server with a dataLogDir", () => {
  async function stoppedServer(): Promise<ReturnType<typeof newDirectories>> {
    const { root, ...directories } = newDirectories();
    const { server, port } = await startInProcessServer(directories);
    await fill(port);
    await server.close();
    return { root, ...directories };
  }

  it("refuses to start until its log directory is back", async () => {
    const { root, dataDir, dataLogDir } = await stoppedServer();
    renameSync(dataLogDir, join(root, "unmounted"));
    mkdirSync(dataLogDir);
    for (const _ of ["first", "second"])
      await expect(served({ dataDir, dataLogDir })).rejects.toThrow(/had a log.*Mount its volume/);
    renameSync(join(root, "unmounted", "version-2"), join(dataLogDir, "version-2"));
    expect(await served({ dataDir, dataLogDir })).toBe(COUNT);
  });

  it("starts without its log after the step that the refusal names", async () => {
    const { dataDir, dataLogDir } = await stoppedServer();
    rmSync(dataLogDir, { recursive: true });
    const message = await served({ dataDir, dataLogDir }).catch((error: Error) => error.message);
    rmSync(/delete (.*)\.$/.exec(String(message))![1]!);
    expect(await served({ dataDir, dataLogDir })).toBe(0);
  });

  it("has files that commands read only up to an explicit zxid once the newest log is gone", async () => {
    const { dataDir, dataLogDir } = await stoppedServer();
    const { server, port } = await startInProcessServer({ dataDir, dataLogDir });
    {
      await using zk = await connect(`127.0.0.1:${port}`);
      await zk.set("/n1", "newest");
    }
    await server.close();
    const run = (line: string) =>
      runMenagerie([...line.split(" "), "--data-dir", dataDir, "--data-log-dir", dataLogDir]);
    expect(await run("get /n1")).toMatchObject({ code: 0, out: "newest\n" });
    const logs = join(dataLogDir, "version-2");
    rmSync(join(logs, logNames(readdirSync(logs)).at(-1)!.name));
    for (const line of ["get /n1", "get /n1 --at now", "export /n1", "history /n1", "undo /n1"])
      expect(await run(line), line).toMatchObject({
        code: 1,
        out: "",
        err: expect.stringMatching(/has no log file from log\.d on.*0xc/s),
      });
    for (const line of ["get /n1 --at 0xc", "export /n1 --at 0xc", "history /n1 --to 0xc"])
      expect(await run(line), line).toMatchObject({ code: 0 });
  });

  it("refuses to start without the setting, until the logs are moved", async () => {
    const { dataDir, dataLogDir } = await stoppedServer();
    await expect(served({ dataDir })).rejects.toThrow("correct dataLogDir");
    cpSync(join(dataLogDir, "version-2"), join(dataDir, "version-2"), { recursive: true });
    expect(await served({ dataDir })).toBe(COUNT);
  });

  it("serves a restored backup, and a snapshot that was copied in", async () => {
    const { root, dataDir, dataLogDir } = await stoppedServer();
    const backups = join(root, "backups");
    const umask = process.umask();
    onTestFinished(() => void process.umask(umask));
    const backup = await runMenagerie([
      "backup",
      backups,
      "--data-dir",
      dataDir,
      "--data-log-dir",
      dataLogDir,
    ]);
    expect(backup).toMatchObject({ code: 0 });
    renameSync(join(dataDir, "version-2"), join(dataDir, "old"));
    expect(await runMenagerie(["restore", backups, "--data-dir", dataDir])).toMatchObject({ code: 0 });
    renameSync(join(dataLogDir, "version-2"), join(dataLogDir, "old"));
    const copy = newDirectories();
    const snapshot = readdirSync(join(dataDir, "version-2")).find((name) => name.startsWith("snapshot."))!;
    cpSync(join(dataDir, "version-2", snapshot), join(copy.dataDir, "version-2", snapshot));
    expect(await served({ dataDir, dataLogDir })).toBe(COUNT);
    expect(await served({ dataDir: copy.dataDir, dataLogDir: copy.dataLogDir })).toBe(COUNT);
  });

  it.skipIf(process.platform === "win32")("gives other users no access to what it creates", async () => {
    const umask = process.umask(0o022);
    onTestFinished(() => void process.umask(umask));
    const { dataDir, dataLogDir } = newDirectories();
    mkdirSync(join(dataLogDir, "version-2"), { recursive: true });
    await fill((await startInProcessServer({ dataDir, dataLogDir })).port);
    const modeOf = (...path: string[]): string => (statSync(join(...path)).mode & 0o777).toString(8);
    expect([modeOf(dataDir), modeOf(dataDir, "version-2")]).toEqual(["750", "750"]);
    expect([modeOf(dataLogDir), modeOf(dataLogDir, "version-2")]).toEqual(["755", "755"]);
    expect(modeOf(dataDir, "version-2", "snapshot.0")).toBe("640");
    expect(modeOf(dataLogDir, "version-2", "log.1")).toBe("640");
  });
});

describe("members with a dataLogDir", () => {
  async function stoppedEnsemble() {
    const ensemble = await InProcessEnsemble.create(3);
    onTestFinished(() => ensemble.end());
    const logOf = (id: number): string => `${ensemble.member(id).dataDir}-log`;
    const start = () =>
      Promise.all(ensemble.ids.map((id) => ensemble.startWith(id, {}, { dataLogDir: logOf(id) })));
    const stop = () => Promise.all(ensemble.ids.map((id) => ensemble.stop(id)));
    const counts = () => Promise.all(ensemble.ids.map((id) => countOn(ensemble.member(id).clientPort)));
    const hasLogged = (id: number, text: string): boolean =>
      ensemble.member(id).log.lines.some(({ message }) => message.includes(text));
    await start();
    await ensemble.untilServing();
    await fill(ensemble.member(1).clientPort);
    // A member records as committed only what it has applied and stored, which its client's session proves.
    await counts();
    await stop();
    return { ensemble, logOf, start, stop, counts, hasLogged };
  }

  it("repair one that has a new log disk", async () => {
    const { ensemble, logOf, start, counts, hasLogged } = await stoppedEnsemble();
    rmSync(logOf(3), { recursive: true });
    await start();
    await ensemble.untilServing();
    expect([hasLogged(3, "has no log"), hasLogged(3, "is repaired")]).toEqual([true, true]);
    expect(await counts()).toEqual([COUNT, COUNT, COUNT]);
  });

  it("all report damage if their log directories are empty, and serve when the logs are back", async () => {
    const { ensemble, logOf, start, stop, counts, hasLogged } = await stoppedEnsemble();
    for (const id of ensemble.ids) {
      renameSync(logOf(id), `${logOf(id)}-unmounted`);
      mkdirSync(join(logOf(id), "version-2"), { recursive: true });
    }
    await start();
    await ensemble.until("no leader is found", () =>
      ensemble.ids.every((id) => hasLogged(id, "no leader after")),
    );
    expect(ensemble.ids.map((id) => hasLogged(id, "Check that its volume is mounted"))).toEqual([
      true,
      true,
      true,
    ]);
    const addresses = ensemble.ids.map((id) => `127.0.0.1:${ensemble.member(id).clientPort}`);
    const doctor = (await runMenagerie(["doctor", "--server", addresses.join(",")])).out.replace(/\s+/g, " ");
    for (const address of addresses) expect(doctor).toContain(`${address} has damaged data`);
    expect(doctor).not.toMatch(/Start more|election ports/);
    await stop();
    for (const id of ensemble.ids) {
      rmSync(logOf(id), { recursive: true });
      renameSync(`${logOf(id)}-unmounted`, logOf(id));
    }
    await start();
    await ensemble.untilServing();
    expect(await counts()).toEqual([COUNT, COUNT, COUNT]);
  });

  it("serve the snapshot that `recover --keep` chooses if all logs are lost for good", async () => {
    const { ensemble, logOf, start, stop, counts } = await stoppedEnsemble();
    for (const id of ensemble.ids) rmSync(logOf(id), { recursive: true });
    await start();
    await stop();
    const configs = ensemble.ids.map((id) => {
      const { dataDir } = ensemble.member(id);
      const servers = ensemble.ids.map((sid) => `server.${sid}=${ensemble.member(sid).line}`);
      const lines = [
        `dataDir=${dataDir}`,
        `dataLogDir=${logOf(id)}`,
        "initLimit=20",
        "syncLimit=10",
        ...servers,
      ];
      writeFileSync(join(dataDir, "zoo.cfg"), lines.join("\n"));
      return join(dataDir, "zoo.cfg");
    });
    const { code } = await runTool((terminal) => runRecover(configs, { keep: 1, yes: true }, [], terminal));
    expect(code).toBe(0);
    await start();
    await ensemble.untilServing();
    expect(await counts()).toEqual([0, 0, 0]);
  });
});
