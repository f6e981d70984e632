import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { type Client, op, parseAcl } from "../../../src/client/index.ts";
import { type AdminFixture, AS_SUPER, startWithAdmin } from "../../support/servers/admin-server.ts";

async function withZnodes(fixture: AdminFixture, ...paths: string[]): Promise<AdminFixture> {
  const zk = await fixture.client();
  for (const path of paths) await zk.create(path, { data: path });
  await zk.close();
  return fixture;
}

const UNRELATED = "?allow_unrelated=true";
const backupOf = async (...paths: string[]) =>
  (await withZnodes(await startWithAdmin(), ...paths)).snapshot();
const names = async (zk: Client) => [...(await zk.children("/")).children].sort().join(" ");
const newDisk = () => new VirtualDisk({ rng: createPrng(1) });

describe("snapshot", () => {
  test("sends the file that it has written, and is rate-limited", async () => {
    const disk = newDisk();
    const { http, command } = await withZnodes(
      await startWithAdmin({ "admin.rateLimiterIntervalInMS": "3600000" }, { disk }),
      "/a",
    );
    const response = await http("/commands/snap", { headers: AS_SUPER });
    const bytes = Buffer.from(await response.arrayBuffer());
    expect(Object.fromEntries(response.headers)).toMatchObject({
      last_zxid: "0x3",
      snapshot_size: `${bytes.length}`,
    });
    expect(bytes.equals(disk.get("/data/version-2/snapshot.3")!)).toBe(true);
    // A busy machine can add a pause at any time.
    const { events } = await command("timeline");
    expect(events.findLast(({ kind }: { kind: string }) => kind !== "pause").text).toContain("snapshot 0x3");
    const again = await http("/commands/snap", { headers: AS_SUPER });
    expect([again.status, again.headers.has("retry-after")]).toEqual([429, true]);
    expect(await command("monitor")).toMatchObject({ snapshot_rate_limited_count: 1 });
  });

  test("contains the data of exactly one zxid while clients write", async () => {
    const source = await startWithAdmin();
    const zk = await source.client();
    await zk.create("/first");
    await Promise.all(
      Array.from({ length: 60 }, (_, at) => zk.create(`/fill${at}`, { data: Buffer.alloc(70_000) })),
    );
    await zk.create("/last");
    let isDone = false;
    const taking = source.snapshot().finally(() => {
      isDone = true;
    });
    for (let at = 0; !isDone; at++) {
      await zk.multi([op.set("/first", ""), op.set("/last", ""), op.create(`/last/${at}`)]);
      await zk.setAcl("/last", parseAcl(`world:anyone:cdrwa,digest:user${at}:x:r`));
    }
    const target = await startWithAdmin();
    expect(await target.restore(await taking)).toEqual({
      status: 200,
      last_zxid: expect.any(Number),
      command: "restore",
      error: null,
    });
    const restored = await target.client();
    const { version } = (await restored.exists("/first"))!;
    expect(version).toBeGreaterThan(0);
    expect(await restored.exists("/last")).toMatchObject({ version, numChildren: version });
  });

  test("fails if it cannot be written, and the server continues", async () => {
    const disk = newDisk();
    const fixture = await startWithAdmin({}, { disk });
    disk.inject({ operation: "write", path: /snapshot/, code: "EIO" });
    await expect(fixture.snapshot()).rejects.toThrow("The snapshot failed");
    disk.clearFaults();
    expect(await (await withZnodes(fixture, "/a")).snapshot()).not.toHaveLength(0);
  });
});

describe("restore", () => {
  test("restores older data under a higher zxid, and later writes survive a power failure", async () => {
    const disk = newDisk();
    const fixture = await withZnodes(await startWithAdmin({}, { disk }), "/kept");
    const zk = await fixture.client();
    await zk.create("/ephemeral", { mode: "ephemeral" });
    const backup = await fixture.snapshot();
    const kept = await zk.exists("/kept");
    const session = zk.session!.id;
    await zk.create("/dropped");
    const before = zk.lastZxid;
    const suspended = zk.when("suspended");
    expect(await fixture.restore(backup, "?keep_sessions=true")).toMatchObject({
      status: 200,
      last_zxid: before - 1,
    });
    await suspended;
    await zk.create("/later");
    expect([zk.lastZxid, String(zk.session!.id)]).toEqual([before + 2, String(session)]);
    expect(await zk.exists("/kept")).toEqual(kept);
    const restarted = await startWithAdmin({}, { disk: disk.reboot("lost") });
    expect(await names(await restarted.client())).toBe("ephemeral kept later zookeeper");
    expect(await restarted.command("monitor")).toMatchObject({ digest_mismatches_count: 0 });
  });

  test.each(["gz", "snappy"])("accepts a snapshot compressed with %s", async (method) => {
    const source = await withZnodes(await startWithAdmin({ "snapshot.compression.method": method }), "/a");
    const target = await startWithAdmin();
    expect(await target.restore(await source.snapshot())).toMatchObject({ status: 200 });
    expect(await names(await target.client())).toBe("a zookeeper");
  });

  test("detects damage before it changes anything, and only a success counts towards the rate limit", async () => {
    const backup = await backupOf("/new");
    const disk = newDisk();
    const target = await withZnodes(
      await startWithAdmin({ "admin.rateLimiterIntervalInMS": "3600000" }, { disk }),
      "/old",
    );
    const { changes } = disk;
    const damaged = [
      backup.subarray(0, -1),
      Buffer.from(backup.toString("latin1").replace("/new", "/now"), "latin1"),
      Buffer.concat([backup, backup]),
      gzipSync(backup).subarray(0, -3),
      Buffer.alloc(3_000_000, "no snapshot"),
    ];
    for (const bytes of damaged) {
      expect(await target.restore(bytes)).toMatchObject({
        status: 500,
        error: expect.stringContaining("nothing was changed"),
      });
    }
    expect(disk.changes).toBe(changes);
    expect(await names(await target.client())).toBe("old zookeeper");
    const restore = async () => (await target.restore(backup, UNRELATED)).status;
    expect([await restore(), await restore()]).toEqual([200, 429]);
    expect(await target.command("monitor")).toMatchObject({
      restore_error_count: 5,
      restore_rate_limited_count: 1,
      cnt_restore_time: 1,
    });
  });

  test.each([
    ["admin.restore.enabled", "false", 503],
    ["serializeLastProcessedZxid.enabled", "false", 500],
    ["admin.restore.maxBytes", "100", 413],
  ])("is rejected with %s=%s", async (key, value, status) => {
    const answer = await (await startWithAdmin({ [key]: value })).restore(gzipSync(Buffer.alloc(1000)));
    expect(answer).toMatchObject({ status, error: expect.stringContaining(key) });
  });

  test("leaves either all old or all new data after a power failure at any disk operation", async () => {
    const backup = await backupOf("/new1", "/new2");
    const outcomes = new Set<string>();
    for (let cut = 1, isDone = false; !isDone; cut++) {
      const disk = newDisk();
      const target = await withZnodes(await startWithAdmin({}, { disk }), "/old1", "/old2");
      disk.cutPowerAt(disk.changes + cut);
      const answer = await target.restore(backup, UNRELATED).catch(() => undefined);
      isDone = !disk.isOff;
      if (isDone) expect(answer).toMatchObject({ status: 200 });
      for (const kind of ["lost", "kept", "torn", "reordered"] as const) {
        const restarted = await startWithAdmin(
          { "admin.enableServer": "false" },
          { disk: disk.reboot(kind) },
        );
        outcomes.add(
          `${answer?.status === 200 ? "confirmed" : "unconfirmed"}: ${await names(await restarted.client())}`,
        );
      }
    }
    expect([...outcomes].sort()).toEqual([
      "confirmed: new1 new2 zookeeper",
      "unconfirmed: new1 new2 zookeeper",
      "unconfirmed: old1 old2 zookeeper",
    ]);
  });
});
