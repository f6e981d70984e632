import { expect, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { zxidAboveClients } from "../../../src/backup/end-sessions.ts";
import { decodeSnapshot, encodeSnapshot } from "../../../src/backup/snapshot-stream.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { parseAcl } from "../../../src/client/index.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { type AdminFixture, startWithAdmin } from "../../support/servers/admin-server.ts";

const newDisk = () => new VirtualDisk({ rng: createPrng(1) });
const dataOf = async ({ client }: AdminFixture) => String((await (await client()).get("/app")).data);

async function serverWith(data: string, disk = newDisk()): Promise<AdminFixture> {
  const fixture = await startWithAdmin({}, { disk });
  const zk = await fixture.client();
  await zk.create("/app", { data });
  await zk.close();
  return fixture;
}

/** Restarts a server that `serverWith` has filled, without the log of those writes. */
async function purged({ server, snapshot }: AdminFixture, disk: VirtualDisk): Promise<AdminFixture> {
  await snapshot();
  await server.close();
  const restarted = await startWithAdmin({}, { disk });
  await disk.remove("/data/version-2/log.1");
  await disk.remove("/data/version-2/snapshot.0");
  return restarted;
}

test("the snapshot of another server changes nothing until allow_unrelated=true", async () => {
  const snapshot = await (await serverWith("staging")).snapshot();
  const disk = newDisk();
  const production = await serverWith("production", disk);
  const { changes } = disk;
  for (const query of ["", "?keep_sessions=true", "?allow_unrelated=false"]) {
    expect(await production.restore(snapshot, query)).toMatchObject({
      status: 409,
      error: expect.stringMatching(/Nothing was changed.*allow_unrelated=true/),
    });
  }
  expect([disk.changes, await dataOf(production)]).toEqual([changes, "production"]);
  expect(await production.restore(snapshot, "?allow_unrelated=true")).toMatchObject({ status: 200 });
  expect(await dataOf(production)).toBe("staging");
});

test("the snapshot of an empty server is rejected", async () => {
  const snapshot = await (await startWithAdmin()).snapshot();
  expect(await (await serverWith("production")).restore(snapshot)).toMatchObject({ status: 409 });
});

test("a new server on which only the ACL of / was set accepts any snapshot", async () => {
  const snapshot = await (await serverWith("saved")).snapshot();
  const target = await startWithAdmin();
  await (await target.client()).setAcl("/", parseAcl("digest:root:x:cdrwa"));
  expect(await target.restore(snapshot)).toMatchObject({ status: 200 });
  expect(await dataOf(target)).toBe("saved");
});

test("a server knows its own snapshot by a top-level znode, without the log", async () => {
  const disk = newDisk();
  const first = await serverWith("saved", disk);
  const snapshot = await first.snapshot();
  const target = await purged(first, disk);
  await (await target.client()).set("/app", "later");
  expect(await target.restore(snapshot)).toMatchObject({ status: 200 });
  expect(await dataOf(target)).toBe("saved");
});

/** A snapshot with a digest and a zxid that are not in the log, so only its newest write identifies it. */
async function withoutSessions(snapshot: Uint8Array, zxid: Zxid): Promise<Uint8Array> {
  const database = await decodeSnapshot(ReadableStream.from([snapshot]), zxid);
  database.endSessions();
  database.tree.lastProcessedZxid = zxidAboveClients({ position: { zxid }, zxidMax: zxid });
  return Buffer.concat(await Array.fromAsync(encodeSnapshot(database), (chunk) => Buffer.from(chunk)));
}

test.each([false, true])(
  "a server whose znodes were all created again knows its own snapshot by the log (sessions ended: %s)",
  async (isEnded) => {
    const disk = newDisk();
    const target = await purged(await serverWith("first", disk), disk);
    const zk = await target.client();
    await zk.create("/lock", { mode: "ephemeral" });
    await zk.set("/app", "saved");
    const taken = await target.snapshot();
    const snapshot = isEnded ? await withoutSessions(taken, zk.lastZxid as Zxid) : taken;
    await zk.delete("/lock");
    await zk.delete("/app");
    await zk.create("/app", { data: "later" });
    expect(await target.restore(snapshot)).toMatchObject({ status: 200 });
    expect(await dataOf(target)).toBe("saved");
  },
);
