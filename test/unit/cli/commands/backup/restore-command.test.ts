import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { checkpointOf } from "../../../../../src/backup/checkpoint.ts";
import { decodeSnapshot, encodeSnapshot } from "../../../../../src/backup/snapshot-stream.ts";
import { RemoteServer } from "../../../../../src/cli/commands/backup/remote-server.ts";
import { Database } from "../../../../../src/core/tree/database.ts";
import { NO_CHANGE_SINK } from "../../../../../src/core/tree/tree-types.ts";
import { encodeTxn, type TxnBody } from "../../../../../src/protocol/txn.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { commandsOf } from "../../../../support/clients/backup-commands.ts";
import { newDisk, range } from "../../../../support/data/storage.ts";
import {
  bytes,
  createBody,
  deleteBody,
  logged,
  newDatabase,
  setDataBody,
} from "../../../../support/data/tree.ts";

afterEach(() => void vi.restoreAllMocks());

/** Lets every AdminServer lead with this data, without a connection. Returns the zxids of the uploaded snapshots. */
function serve(epoch: number, bodies: TxnBody[], damage?: string): number[] {
  const database = newDatabase();
  for (const [at, body] of bodies.entries())
    database.applyTxn(logged(makeZxid(epoch, at + 1), body), NO_CHANGE_SINK);
  const checkpoint = { ...checkpointOf(database, 0), ...(damage && { damage }) };
  const server = RemoteServer.prototype;
  const uploads: number[] = [];
  const sources = vi.spyOn(Database.prototype, "snapshotSource");
  vi.spyOn(server, "leader").mockReturnThis();
  vi.spyOn(server, "directories").mockResolvedValue(undefined);
  vi.spyOn(server, "checkpoint").mockResolvedValue(checkpoint);
  vi.spyOn(server, "snapshot").mockImplementation(async () => ({
    checkpoint,
    chunks: encodeSnapshot(database),
  }));
  vi.spyOn(server, "txns").mockImplementation(async function* (after, through) {
    for (const [at, body] of bodies.entries()) {
      const zxid = makeZxid(epoch, at + 1);
      if (zxid > after && zxid <= through) yield encodeTxn(logged(zxid, body));
    }
  });
  vi.spyOn(server, "restore").mockImplementation(async (chunks) => {
    await decodeSnapshot(chunks, checkpoint.zxid);
    uploads.push(sources.mock.results.at(-1)!.value.zxid);
    return { zxid: "0x9", warnings: ["A warning."] };
  });
  return uploads;
}

const A = createBody("/a");

async function backupOf(bodies: TxnBody[], damage?: string) {
  const disk = newDisk();
  const run = commandsOf(disk, "http://unused.invalid");
  serve(1, bodies, damage);
  await run("backup", { allowPartial: true });
  return { run, disk };
}

test.each([
  [1, false, 1],
  [2, false, 1002],
  [2, true, 1],
  [2000, false, 1],
])(
  "an ensemble that began in epoch %i (keeping sessions: %s) gets data of epoch %i",
  async (epoch, keepSessions, expected) => {
    const { run } = await backupOf([A]);
    const uploads = serve(epoch, [A]);
    const flags = { yes: true, allowUnrelated: true, keepSessions };
    expect(await run("restore", flags)).toMatch(/^exit 0.*A warning\.\nRestored\./s);
    expect(uploads).toEqual([makeZxid(expected, 1)]);
  },
);

test.each([{ yes: true }, { dryRun: true }, { dataDir: "/new" }, { dataDir: "/new", dryRun: true }])(
  "a restore of a partial backup with %j exits with 3",
  async (flags) => {
    const { run } = await backupOf([A], "A gap.");
    expect(await run("restore", { ...flags, allowPartial: true })).toMatch(/^exit 3.*PARTIAL/s);
  },
);

test("an older partial backup still shows in the exit code of the list", async () => {
  const { run } = await backupOf([A], "A gap.");
  serve(1, [A]);
  expect([await run("backup"), await run("list")].map((text) => text.slice(0, 6))).toEqual([
    "exit 0",
    "exit 3",
  ]);
});

test.each([20, 21])(
  "the preview of %i deletions limits each kind, and names the counter of a changed znode",
  async (count) => {
    const { run } = await backupOf([A, createBody("/b")]);
    serve(1, [A, setDataBody("/a", null, 1), ...range(1, count).map((at) => createBody(`/a/${at}`))]);
    const printed = await run("restore", {}, "no");
    expect([printed.match(/^ {2}\w+ \//gm)!.length, printed.includes("and more")]).toEqual([22, count > 20]);
    expect(printed).toContain(
      `1 to create, 1 to change, ${count} to delete. Sessions that end: 0.\nSequence counters that go back: /a.`,
    );
  },
);

test.each([
  ["has gained a znode", [A], 1, [A, createBody("/b")], true],
  ["has deleted all its znodes", [A], 1, [A, deleteBody("/a")], true],
  ["has created its znodes again", [A], 1, [A, deleteBody("/a"), A], true],
  ["is new", [A], 2, [], true],
  ["has znodes of its own", [A], 2, [A], false],
  ["has znodes, unlike the backup", [], 1, [A], false],
])("a restore into an ensemble that %s", async (_, saved, epoch, bodies, isAccepted) => {
  const { run } = await backupOf(saved);
  const uploads = serve(epoch, bodies);
  for (const flags of [{ dryRun: true }, { yes: true }])
    expect(await run("restore", flags)).toMatch(isAccepted ? /^exit 0/ : /^exit 1.*--allow-unrelated/s);
  expect(uploads).toHaveLength(Number(isAccepted));
});

test("a time is printed as an instant, and one that occurs twice needs an offset unless nothing changes", async () => {
  const { run } = await backupOf([A]);
  vi.stubEnv("TZ", "America/New_York");
  onTestFinished(() => void vi.unstubAllEnvs());
  const at = "2026-11-01 01:30";
  expect(await run("restore", { at, yes: true })).toMatch(/^exit 1\n--at .* occurs twice/);
  expect(await run("restore", { at, dryRun: true })).toContain("means 2026-11-01T01:30:00.000-04:00");
});

test("if the leader's clock differs, a duration is refused or in a dry run warned of, and a zxid is not", async () => {
  const { run } = await backupOf([A]);
  expect(await run("restore", { at: "10m ago", dryRun: true })).toMatch(/clock is .* ahead of that of/);
  expect(await run("restore", { at: "10m ago", yes: true })).toMatch(/^exit 1\n.*Correct the clock first/s);
  expect(await run("restore", { at: "0x100000001", dryRun: true })).not.toContain("clock");
});

test("old logs in --data-log-dir stop even a dry run", async () => {
  const { run, disk } = await backupOf([A]);
  disk.put("/logs/version-2/log.1", bytes("x"));
  expect(await run("restore", { dataDir: "/new", dataLogDir: "/logs", dryRun: true })).toMatch(
    /^exit 1.*not empty/s,
  );
});
