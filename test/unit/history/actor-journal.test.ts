import { expect, test } from "vitest";
import { ActorJournal } from "../../../src/history/actor-journal.ts";
import { Actors } from "../../../src/history/actors.ts";
import { newDisk, zx } from "../../support/data/storage.ts";

const FILE = "/d/history/sessions.1";
const lineOf = (name: string) => `session=0x1\tuser=${name}\tip=::1\toperation=create\tresult=success`;

function start(disk = newDisk()) {
  const journal = new ActorJournal(disk, "/d");
  const append = (zxid: number, ...names: string[]) =>
    journal.append(new Map(names.map((name) => [name, lineOf(name)])), zx(zxid));
  const usersAt = async (zxid: number) => (await (await journal.finder())("0x1", zx(zxid)))?.users;
  return { disk, journal, append, usersAt };
}

test("a file has each line once", async () => {
  const { disk, append } = start();
  await append(1, "a", "b");
  await append(2, "b", "c", "a");
  expect(Buffer.from(disk.get(FILE)!).toString().trim().split("\n")).toEqual(["a", "b", "c"].map(lineOf));
});

test("a line whose write has failed is written with the next txn", async () => {
  const { disk, append, usersAt } = start();
  await append(1, "a");
  disk.inject({ operation: "write", code: "ENOSPC", times: 1 });
  await expect(append(2, "b")).rejects.toThrow();
  disk.put(FILE, Buffer.from(`${lineOf("a")}\nsession=0x`));
  await append(3, "b");
  expect(await usersAt(3)).toEqual(["a", "b"]);
});

test("a deleted file is written again", async () => {
  const { disk, journal, append, usersAt } = start();
  await append(1, "a");
  const find = await journal.finder();
  await disk.remove(FILE);
  expect(await find("0x1", zx(1))).toBeUndefined();
  await append(2, "a");
  expect(await usersAt(2)).toEqual(["a"]);
});

test("the file after a full one repeats the sessions that still write", async () => {
  const { append, usersAt } = start();
  await append(1, "a", "x".repeat(2 ** 20));
  await append(2, "b");
  await append(3, "c");
  await append(4, "a");
  expect(await usersAt(4)).toEqual(["c", "a"]);
});

test("one lookup finds each txn in its own file", async () => {
  const { disk, journal } = start();
  for (const zxid of [9, 16, 256]) await start(disk).append(zxid, `${zxid}`);
  const find = await journal.finder();
  const users = [];
  for (const zxid of [9, 15, 16, 300, 255]) users.push(...(await find("0x1", zx(zxid)))!.users);
  expect(users).toEqual(["9", "9", "16", "256", "16"]);
});

test("pruning spares the newest files of purged txns, up to a size", async () => {
  const { disk, journal } = start();
  for (const zxid of [1, 2, 3, 4]) await start(disk).append(zxid, "a");
  await journal.prune(zx(4), 2.5 * disk.get(FILE)!.length);
  expect((await disk.list("/d/history")).sort()).toEqual(["sessions.2", "sessions.3", "sessions.4"]);
});

test("a session has all its users and addresses, and its latest name", () => {
  const actors = new Actors();
  actors.read(`${lineOf("a")}\tclient=old`);
  actors.read(`${lineOf("b,::2,c").replace("::1", "::2")}\tclient=new`);
  actors.read(lineOf("a"));
  actors.read(lineOf("server").replace("create", "ephemeralZNodeDeletionOnSessionCloseOrExpire"));
  expect(actors.of("0x1")).toEqual({ users: ["a", "b,c"], addresses: ["::1", "::2"], clientName: "new" });
});

test("a deleted file gets every session again, not only the first that writes", async () => {
  const { disk, append, usersAt } = start();
  await append(1, "a", "b");
  await disk.remove(FILE);
  await append(2, "a");
  await append(3, "b");
  expect(await usersAt(3)).toEqual(["a", "b"]);
});

test("files are ordered by their zxids, and lines may be JSON with either name for the message", async () => {
  const disk = newDisk();
  for (const [zxid, field] of [
    ["10", "message"],
    ["9", "msg"],
    ["100", "msg"],
  ])
    disk.put(
      `/d/history/sessions.${zxid}`,
      Buffer.from(JSON.stringify({ [field!]: `session=0x1\tuser=u${zxid}\toperation=create` })),
    );
  const find = await new ActorJournal(disk, "/d").finder();
  for (const zxid of [0x9, 0x10, 0x100])
    expect((await find("0x1", zx(zxid)))?.users).toEqual([`u${zxid.toString(16)}`]);
});
