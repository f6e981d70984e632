import { describe, expect, onTestFinished, test } from "vitest";
import type { BackupFlags } from "../../../src/cli/commands/backup/backup-context.ts";
import type { BackupVerb } from "../../../src/cli/commands/backup/run-backup-command.ts";
import { type Client, connect, READ_ACL } from "../../../src/client/index.ts";
import { nodeClock, nodeTimer } from "../../../src/server/node-ports.ts";
import { commandsOf } from "../../support/clients/backup-commands.ts";
import { LoggedHistory } from "../../support/data/logged-history.ts";
import { newDisk } from "../../support/data/storage.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { RecordedLog } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const names = async (zk: Client) => [...(await zk.children("/")).children].sort().join(" ");

async function serverWith(entries: Record<string, string> = {}) {
  const disk = newDisk();
  const fixture = await startWithAdmin(entries, { disk });
  const zk = await fixture.client();
  await zk.create("/a", { data: "one" });
  return { ...fixture, disk, zk, run: commandsOf(disk, `127.0.0.1:${fixture.server.adminPort}`) };
}

describe("menagerie backup and restore", () => {
  test.each(["true", "false"])(
    "preview the changes, prompt, restore and continue (digests: %s)",
    async (digests) => {
      const { zk, run, client } = await serverWith({ "digest.enabled": digests });
      expect(await run("backup")).toMatch(/^exit 0\nWrote the full backup/);
      await zk.create("/b");
      await zk.delete("/b");
      await zk.set("/a", "two");
      await zk.setAcl("/a", READ_ACL);
      await zk.create("/c");
      expect(await run("backup")).toMatch(/^exit 0\nWrote the incremental backup/);
      const changes = "  change /a (data, ACL, version)\n  create /b\n  delete /c\n";
      expect(await run("restore", { at: "0x3", dryRun: true, yes: true })).toContain(changes);
      expect(await run("restore", { at: "0x3" })).toMatch(/^exit 1.*add --yes/s);
      expect(await run("restore", { at: "0x3" }, "")).toMatch(/^exit 1.*Nothing was changed/s);
      expect(await names(zk)).toBe("a c zookeeper");
      expect(await run("restore", { at: "0x3" }, "y")).toMatch(/^exit 0.*from zxid 0x8 on/s);
      expect(await names(await client())).toBe("a b zookeeper");
      expect(await run("backup")).toMatch(/^exit 0\nA full backup was needed, because the tree was restored/);
      expect(await run("verify")).toMatch(/^exit 0.*3 of 3 backups/s);
    },
  );

  test.each([{}, { dataDir: "/data" }])(
    "notice a restore into a standalone server, with %j",
    async (source) => {
      const { run, disk, server } = await serverWith();
      await run("backup", source);
      const paths = disk.paths().filter((path) => path.startsWith("/backups/"));
      await run("restore", { yes: true });
      await server.close();
      const restarted = await startWithAdmin({}, { disk });
      await restarted.client();
      const flags = { ...source, admin: `127.0.0.1:${restarted.server.adminPort}`, full: true, keep: 1 };
      for (const _run of [1, 2]) expect(await run("backup", flags)).toMatch(/^exit 0.*are kept/s);
      expect(disk.paths()).toEqual(expect.arrayContaining(paths));
      expect(await run("restore", { dataDir: "/new" })).toContain("restored or copied");
    },
  );

  test("keep a damaged series, and one from before a restore, until pruning is forced", async () => {
    const { run, disk, zk } = await serverWith();
    await run("backup");
    await zk.create("/x");
    await run("backup");
    await disk.remove(
      disk
        .paths()
        .filter((path) => path.startsWith("/backups/"))
        .sort()[0]!,
    );
    await zk.create("/y");
    expect(await run("backup", { keep: 1 })).toContain("--force-prune");
    expect(await run("backup", { keep: 1, forcePrune: true })).toContain("Old backups removed: 1");
    await run("restore", { yes: true });
    expect(await run("backup", { keep: 1 })).toContain("--force-prune");
    expect(await run("backup", { forcePrune: true })).toMatch(/^exit 1.*needs --keep/s);
  });

  test("copy one data directory to a new one, with every kind of znode", async () => {
    const entries = { extendedTypesEnabled: "true" };
    const { zk, run, disk } = await serverWith(entries);
    const paths: string[] = [];
    for (const kind of ["full", "incremental"]) {
      for (const options of [
        { mode: "ephemeral" },
        { mode: "container" },
        { mode: "persistent-ttl", ttlMs: 3_600_000 },
      ] as const) {
        paths.push((await zk.create(`/n${paths.length}`, options)).path);
      }
      expect(await run("backup", { dataDir: "/data" })).toContain(`Wrote the ${kind}`);
    }
    expect(await run("backup")).toContain("Nothing is new");
    expect(await run("restore", { dataDir: "/data" })).toMatch(/^exit 1.*never overwrites/s);
    expect(await run("restore", { dataDir: "/new", keepSessions: true })).toContain(
      "starts at zxid 0x100000008",
    );
    const restored = await (await startWithAdmin({ ...entries, dataDir: "/new" }, { disk })).client();
    for (const path of paths) expect(await restored.get(path)).toEqual(await zk.get(path));
    expect(await run("backup", { dataDir: "/new" })).toMatch(/^exit 0\nA full backup was needed/);
  });

  test("warn that a data directory may lack what the clients have seen", async () => {
    const { run, disk } = await serverWith();
    for (const path of ["/empty", "/empty/version-2"]) await disk.makeDirectory(path);
    expect(await run("backup", { dataDir: "/data", dataLogDir: "/empty" })).toMatch(/^exit 1.*leave out/s);
    disk.put("/member/version-2/snapshot.0", disk.get("/data/version-2/snapshot.0")!);
    disk.put("/member/version-2/currentEpoch", Buffer.from("1"));
    expect(await run("backup", { dataDir: "/member", dataLogDir: "/empty" })).toMatch(
      /^exit 1.*neither has/s,
    );
    expect(await run("backup", { dataDir: "/member", dataLogDir: "/member/", json: true })).toMatch(
      /"warnings":.*has no txn log.*never committed/,
    );
  });

  test("reject a server whose tree differs from its log, and prefer a healthy one", async () => {
    const disk = newDisk();
    new LoggedHistory().epoch(1, 5).epoch(2, 5).epoch(3, 5).store(disk);
    await disk.remove("/data/version-2/log.200000001");
    const log = new RecordedLog();
    const { server, client } = await startWithAdmin({ "backup.to": "/scheduled" }, { disk, log });
    const failure = () => log.messages("error").find((text) => text.includes("scheduled backup failed"));
    expect(await until("the scheduled backup has failed", failure, 20_000)).toContain(
      "this server is damaged",
    );
    await (await client()).create("/later");
    const admin = `127.0.0.1:${server.adminPort}`;
    const run = commandsOf(disk, admin);
    for (const full of [false, true]) expect(await run("backup", { full })).toMatch(/^exit 1.*is damaged/s);
    expect(disk.paths().filter((path) => !path.startsWith("/data"))).toEqual([]);
    expect(await run("backup", { allowPartial: true })).toMatch(/^exit 3.*PARTIAL/s);
    const intact = `127.0.0.1:${(await serverWith()).server.adminPort}`;
    expect(await run("backup", { admin: `${admin},${intact}` })).toMatch(/^exit 0.*is damaged.*Checked/s);
    expect(await run("restore", { yes: true, allowUnrelated: true })).toMatch(/^exit 0.*create \/a/s);
    expect(await run("backup")).toMatch(/^exit 0/);
  });

  test("name the next step of a restore", async () => {
    const { run } = await serverWith();
    await run("backup");
    expect(await run("restore", { at: "0x99" })).toContain('run "menagerie backup" first');
    expect(await run("restore", { at: "0x1" })).not.toContain("menagerie backup");
    expect(await run("restore", { dataDir: "/new" })).toContain("stop all members");
  });

  test("explain mistakes, and write nothing", async () => {
    const { run, disk, http } = await serverWith({ dataLogDir: "/log" });
    disk.put("/random", Buffer.from([65, 10, 1, 2, 3]));
    disk.put("/latin", Buffer.from("s3cr3té", "latin1"));
    disk.put("/fenced/version-2/snapshot.0", disk.get("/data/version-2/snapshot.0")!);
    disk.put("/fenced/version-2/currentEpoch", Buffer.from("1 damaged"));
    const mistakes: [BackupVerb, Partial<BackupFlags>, string][] = [
      ["backup", { auth: ["nobody:x"] }, "status 403"],
      ["backup", { auth: ["super"] }, "USER:PASSWORD"],
      ["backup", { dataDir: "/data" }, "add --data-log-dir"],
      ["backup", { dataDir: "/fenced" }, "has found damage"],
      ["backup", { dataDir: "/nowhere" }, "has no snapshot"],
      ["backup", { location: "gs://bucket" }, "is not a file, a directory or s3"],
      ["backup", { passwordFile: "/nowhere" }, "cannot be read"],
      ["backup", { passwordFile: "/latin" }, "iconv -f WINDOWS-1252 -t UTF-8"],
      ["backup", { passwordFile: "/random" }, "not text"],
      ["restore", { dataDir: "", yes: true }, "is empty"],
      ["restore", { dataLogDir: "/new", yes: true }, "needs --data-dir"],
      ["restore", { dataDir: "/new/version-2/" }, "above version-2"],
      ["restore", { at: "soon" }, "neither a zxid nor a time"],
      ["list", { json: true }, '{"error":"missing"'],
    ];
    for (const [verb, flags, text] of mistakes) {
      const result = await run(verb, flags);
      expect([result.slice(0, 6), result]).toEqual(["exit 1", expect.stringContaining(text)]);
    }
    expect(disk.paths().filter((path) => /^\/(backups|new)/.test(path))).toEqual([]);
    expect((await http("/commands/backup?part=snapshot")).status).toBe(401);
    expect(await (await serverWith({ "admin.snapshot.enabled": "false" })).run("backup")).toContain(
      "disabled",
    );
  });

  test("continue a backup on another member, and find the leader for a restore", async () => {
    const ensemble = await InProcessEnsemble.create(3, {
      "admin.enableServer": "true",
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": "0",
      "admin.admitAllCallers": "true",
    });
    onTestFinished(() => ensemble.end());
    await ensemble.start();
    const leader = await ensemble.untilServing();
    await Promise.all(ensemble.ids.map((id) => ensemble.server(id).ready()));
    const ids = [...ensemble.ids.filter((id) => id !== leader), leader];
    const adminOf = (id: number) => `127.0.0.1:${ensemble.server(id).adminPort}`;
    const run = commandsOf(newDisk(), ids.map(adminOf).join(","));
    const at = async <T>(id: number, work: (zk: Client) => Promise<T>) => {
      const zk = await connect(`127.0.0.1:${ensemble.member(id).clientPort}`);
      return work(zk).finally(() => zk.close());
    };
    for (const id of ids) {
      await at(id, (zk) => zk.create(`/n${id}`));
      expect(await run("backup", { admin: adminOf(id) })).toContain(
        id === ids[0] ? "the full" : "the incremental",
      );
    }
    await at(leader, (zk) => zk.delete("/n1"));
    expect(await run("restore", { yes: true })).toMatch(/^exit 0.*1 to create, 0 to change, 0 to delete/s);
    await ensemble.untilServing();
    for (const id of ids) expect(await at(id, names)).toBe("n1 n2 n3 zookeeper");
  });
});

test("a server backs up on a schedule, keeps the configured number, and reports failures", async () => {
  const intervalMs = 77_000;
  const due: (() => void)[] = [];
  const after: typeof nodeTimer.after = (delayMs, callback) => {
    if (delayMs !== intervalMs) return nodeTimer.after(delayMs, callback);
    due.push(callback);
    return () => {};
  };
  let wallMs = 1_700_000_000_000;
  const clock = { now: () => ({ ...nodeClock.now(), wallMs }) };
  const disk = newDisk();
  const log = new RecordedLog();
  const entries = {
    "backup.to": "/backups",
    "backup.interval": "77s",
    "backup.fullInterval": "2m",
    "backup.keep": "2",
  };
  const { client, command, server } = await startWithAdmin(entries, {
    disk,
    log,
    clock,
    timer: { ...nodeTimer, after },
  });
  const zk = await client();
  const done = () => until("the backup has ended", () => due.length > 0, 20_000);
  const nextBackup = async () => {
    await done();
    wallMs += intervalMs;
    await zk.create(`/at${wallMs}`);
    due.pop()!();
    await done();
    return command("monitor");
  };
  await nextBackup();
  disk.inject({ operation: "write", path: /backups/, code: "ENOSPC" });
  expect(await nextBackup()).toMatchObject({ backup_failures: 1, backup_last_success_time: 1_700_000_077 });
  expect(log.messages("error")).toEqual([expect.stringContaining("the scheduled backup failed")]);
  disk.clearFaults();
  await nextBackup();
  await nextBackup();
  expect(await nextBackup()).toMatchObject({ backup_failures: 0, backup_last_success_time: wallMs / 1000 });
  const run = commandsOf(disk, `127.0.0.1:${server.adminPort}`);
  expect((await run("verify")).match(/(?<=^full.* )\d{8}(?=-)/gm)).toEqual(["00000002", "00000003"]);
  expect(await run("restore", { dryRun: true })).toContain("0 to create, 0 to change, 0 to delete");
});
