import { expect, test } from "vitest";
import { checkpointOf } from "../../../src/backup/checkpoint.ts";
import { mayBeSuccessor, zxidAboveClients } from "../../../src/backup/end-sessions.ts";
import { lastRestore, markRestore } from "../../../src/backup/restore-marker.ts";
import { compareTrees } from "../../../src/backup/tree-difference.ts";
import { writeDataDirectory } from "../../../src/backup/write-data-directory.ts";
import { DiskError } from "../../../src/base/ports.ts";
import { CONFIG_PATH } from "../../../src/protocol/path.ts";
import { RULES_PATH } from "../../../src/protocol/rules.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { EPOCH_MAX, makeZxid } from "../../../src/protocol/zxid.ts";
import { newDisk } from "../../support/data/storage.ts";
import {
  apply,
  bytes,
  createBody,
  newDatabase,
  session,
  setAclBody,
  setDataBody,
} from "../../support/data/tree.ts";

const PRIVATE = [{ perms: 1, id: { scheme: "ip", id: "192.0.2.1" } }];
const creates = (...paths: string[]) => paths.map((path) => createBody(path));

function databaseOf(bodies: TxnBody[]) {
  const database = newDatabase();
  for (const [at, body] of bodies.entries()) apply(database.tree, at + 1, body, { session: session(1) });
  return database;
}

const restored = (epochMax = 5) => ({
  database: databaseOf([]),
  position: { zxid: makeZxid(2, 7), timeMs: 0 },
  zxidMax: makeZxid(epochMax, 3),
  damage: undefined,
});

test.each<[string, TxnBody[], TxnBody[], string[]]>([
  [
    "whole subtrees",
    creates("/b", "/b/x", "/b/x/y"),
    creates("/c", "/a", "/a/x"),
    ["create /a", "create /a/x", "delete /b", "delete /b/x", "delete /b/x/y", "create /c"],
  ],
  [
    "every field",
    creates("/a"),
    [createBody("/a", null, { acl: PRIVATE, ephemeral: true }), setDataBody("/a", bytes("y"), 1)],
    ["change /a data ACL owner version"],
  ],
  ["empty data", [createBody("/a", null)], [createBody("/a", bytes(""))], ["change /a data"]],
  ["what follows the rules", creates(RULES_PATH, "/zz"), [], ["delete /zz"]],
  [
    "only the ACL of the members",
    [],
    [setDataBody(CONFIG_PATH, bytes("y"), 1), setAclBody(CONFIG_PATH, PRIVATE, 1)],
    [`change ${CONFIG_PATH} ACL`],
  ],
])("the preview of a restore reports %s", (_, current, saved, expected) => {
  const changes = [...compareTrees(databaseOf(current).tree, databaseOf(saved).tree)].filter(
    ({ change }) => change !== "none",
  );
  expect(changes.map(({ change, path, fields }) => [change, path, ...fields].join(" "))).toEqual(expected);
});

test.each([
  [5, 1006],
  [EPOCH_MAX - 1500, EPOCH_MAX - 1499],
])("after backups up to epoch %i, clients return to epoch %i", (epochMax, epoch) => {
  expect(zxidAboveClients(restored(epochMax))).toBe(makeZxid(epoch, 7));
});

test("an ensemble may be a successor if it is behind any backup, or has another oldest znode", () => {
  const backup = checkpointOf(databaseOf(creates("/m", "/a", "/z")), 0);
  const oldest = backup.oldest!;
  expect(oldest.czxid).toBe(1);
  const verdicts = [{}, { zxid: makeZxid(5, 2) }, { oldest: { ...oldest, ctime: 1 } }, { oldest: null }].map(
    (change) => mayBeSuccessor({ ...backup, zxid: makeZxid(5, 3), ...change }, backup, restored()),
  );
  expect(verdicts).toEqual([false, true, true, true]);
});

test("a restore rejects old logs in either directory, and can then be repeated", async () => {
  const disk = newDisk();
  const write = () => writeDataDirectory(disk, { dataDir: "/data", dataLogDir: "/logs" }, restored());
  disk.put("/data/version-2/snapshot.5.tmp", bytes("x"));
  for (const path of ["/data/version-2/snapshot.1", "/logs/version-2/log.1"]) {
    disk.put(path, bytes("x"));
    await expect(write()).rejects.toThrow("is not empty");
    await disk.remove(path);
  }
  expect(await write()).toBe(makeZxid(6, 7));
});

test("each restore gives the directory another id", async () => {
  const disk = newDisk();
  const ids = new Set();
  for (const timeMs of [1, 2, 3]) {
    ids.add((await lastRestore(disk, "/")).restoreId);
    await markRestore(disk, "/", timeMs);
  }
  expect(ids.size).toBe(3);
});

test("the oldest znode is the first one, even if the clock has gone back", () => {
  const database = newDatabase();
  for (const zxid of [1, 2]) apply(database.tree, zxid, createBody(`/${zxid}`), { time: 10 - zxid });
  expect(checkpointOf(database, 0).oldest).toEqual({ czxid: 1, ctime: 9 });
});

test("a record of a restore that cannot be read is ignored", async () => {
  const disk = newDisk();
  disk.readFile = (path) => Promise.reject(new DiskError("EACCES", "read", path));
  expect(await lastRestore(disk, "/")).toEqual({});
});

test("a restored directory does not name the members of the old ensemble", async () => {
  const database = databaseOf([setDataBody(CONFIG_PATH, bytes("server.1=old:1:2"), 1)]);
  const disk = newDisk();
  await writeDataDirectory(disk, { dataDir: "/data" }, { ...restored(), database });
  expect(Buffer.from(disk.get("/data/version-2/snapshot.600000007")!).includes("server.1")).toBe(false);
});
