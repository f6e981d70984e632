import { describe, expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { keepLimits } from "../../../../src/config/schema/history-options.ts";
import { OPEN_ACL } from "../../../../src/core/tree/acl-cache.ts";
import { ActorJournal } from "../../../../src/history/actor-journal.ts";
import type { HistoryReader } from "../../../../src/history/history-reader.ts";
import { addKeysOfTxn } from "../../../../src/history/index/keys.ts";
import { parsePointInTime } from "../../../../src/history/point-in-time.ts";
import { aclChangesAfter } from "../../../../src/history/replay/acl-changes.ts";
import { zxidAtTime } from "../../../../src/history/replay/reach.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { encodeTxn, type LoggedTxn, type TxnBody } from "../../../../src/protocol/txn.ts";
import { WorkShare } from "../../../../src/server/history/work-share.ts";
import { purge } from "../../../../src/storage/retention.ts";
import { range, TURNS, zx } from "../../../support/data/storage.ts";
import { createBody, deleteBody, setAclBody, setDataBody } from "../../../support/data/tree.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { linesOf, znodeAt } from "../../../support/history/history-model.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";

const EPOCH = 2 ** 32;
const MINUTE = 60_000;

function txn(zxid: number, body: TxnBody, digest?: number): LoggedTxn {
  const header = {
    clientId: new Int64(1, 1),
    cxid: 1,
    zxid: zx(zxid),
    time: (zxid % EPOCH) * MINUTE,
    type: body.type,
  };
  return {
    header,
    body,
    digest: digest === undefined ? undefined : { version: 2, treeDigest: new Int64(0, digest) },
  };
}

/** Each txn creates the znode `/<prefix><zxid>`. */
function creates(from: number, to: number, prefix = "n"): LoggedTxn[] {
  const fields = {
    type: OpCode.create,
    data: Buffer.alloc(5000),
    acl: OPEN_ACL,
    ephemeral: false,
    parentCVersion: -1,
  } as const;
  return range(from, to).map((zxid) => txn(zxid, { ...fields, path: `/${prefix}${zxid}` }, zxid));
}

/** The zxids of the changes, and the notes between them. */
async function listed(reader: HistoryReader, path = "/", last?: number): Promise<(number | string)[]> {
  const lines = await linesOf(reader, { queryType: "changes", path, depth: -1, dataBytesMax: 0, last });
  return lines.flatMap<number | string>((line) =>
    line.type === "change" ? Number(line.zxid) : line.type === "note" ? line.text : [],
  );
}

function rootAt(files: HistoryFixture, at: number) {
  return znodeAt(files.reader(), "/", zx(at));
}

async function zxidAt(reader: HistoryReader, timeMs: number) {
  return zxidAtTime(await reader.open(), timeMs);
}

function flip(files: HistoryFixture, path: string, from: number, to: number): void {
  files.disk.put(
    path,
    files.disk.get(path)!.map((byte, at) => (at >= from && at < to ? byte ^ 1 : byte)),
  );
}

describe("the index", () => {
  const INDEX = "/d/history/index.log.1.16";
  async function indexed() {
    const files = new HistoryFixture().log(creates(1, 10)).log(creates(11, 12));
    const reader = files.reader();
    const update = () => reader.index.update(async (work) => work());
    await update();
    return { files, reader, update, index: Buffer.from(files.disk.get(INDEX)!) };
  }

  test("skips the blocks of other paths, but verifies what it reads", async () => {
    const { files } = await indexed();
    flip(files, "/d/log.1", 200, 201);
    expect(await listed(files.reader(), "/n8")).toEqual([8]);
    expect(await listed(files.reader(), "/n1")).toEqual([
      "log.1 is damaged at offset 16. Later changes are unknown",
    ]);
  });

  test.each([
    [0, 1],
    [30, 31],
    [600, 601],
    [2048, 9999],
  ])("is rebuilt if its bytes from %i to %i are damaged", async (from, to) => {
    const { files, index } = await indexed();
    flip(files, INDEX, from, to);
    expect(await listed(files.reader(), "/n8")).toEqual([8]);
    expect(index.equals(files.disk.get(INDEX)!)).toBe(true);
  });

  test("is not trusted after its log was replaced, truncated or appended to", async () => {
    const { files, reader } = await indexed();
    files.log(creates(1, 10, "m"));
    expect(await listed(files.reader({ savesIndex: false }), "/m8")).toEqual([8]);
    expect(await listed(reader, "/m8")).toEqual([8]);
    await files.disk.remove("/d/log.b");
    for (const last of [4, 9]) {
      files.log(creates(1, last, "m"));
      expect(await listed(reader)).toEqual(range(1, last));
    }
  });

  test("stores a txn under a bounded number of keys, however deep its path is", () => {
    let keys = 0;
    addKeysOfTxn(Buffer.from(encodeTxn(txn(1, createBody("/d".repeat(10_000))))), () => keys++);
    expect(keys).toBe(17);
  });

  test.each([15, 16, 17, 19])("finds the changes below a znode at level %i", async (level) => {
    const chain = range(1, 20).map((depth) => txn(depth, createBody("/d".repeat(depth))));
    const reader = new HistoryFixture()
      .log(chain)
      .log(creates(21, 26, "d/".repeat(15)))
      .reader();
    const last = level === 15 ? 26 : 20;
    expect(await listed(reader, "/d".repeat(level))).toEqual(range(level, last));
    expect(await listed(reader, "/d".repeat(level), 1)).toEqual([last]);
  });

  test("is rebuilt when it is deleted, and is removed with its log", async () => {
    const { files, update } = await indexed();
    for (const [path, isThere] of [
      [INDEX, true],
      ["/d/log.1", false],
    ] as const) {
      await files.disk.remove(path);
      await update();
      expect(files.disk.paths().includes(INDEX)).toBe(isThere);
    }
  });

  test("is not needed on a full disk", async () => {
    const files = new HistoryFixture().log(creates(1, 10)).log(creates(11, 12));
    files.disk.capacityBytes = files.disk.usedBytes;
    expect(await listed(files.reader(), "/n8")).toEqual([8]);
  });

  test("takes less than 2 % of a busy server's time", async () => {
    let nowMs = 0;
    const after = (delayMs: number, callback: () => void) => {
      nowMs += delayMs;
      callback();
      return () => {};
    };
    const share = new WorkShare(
      { clock: { now: () => ({ elapsedMs: nowMs, wallMs: 0 }) }, timer: { ...TURNS, after } },
      () => nowMs,
    );
    for (let slice = 0; slice < 100; slice++) await share.run(() => nowMs++);
    expect(100 / nowMs).toBeLessThan(0.02);
  });
});

describe("an incomplete log", () => {
  test("a gap is reported, and the list continues at the next snapshot", async () => {
    const files = new HistoryFixture().log(creates(1, 2)).snapshot(creates(1, 5)).log(creates(6, 7));
    expect(await listed(files.reader())).toEqual([
      1,
      2,
      expect.stringMatching(/after 0x2 are missing.* goes on after 0x5/),
      6,
      7,
    ]);
    await expect(rootAt(files, 4)).rejects.toThrow("after 0x2 are missing");
    await expect(zxidAt(files.reader(), 4 * MINUTE)).rejects.toThrow("after 0x2 are missing");
    await expect(files.reader().txns(zx(1), zx(7)).next()).rejects.toThrow("after 0x2 are missing");
    expect(await zxidAt(files.reader(), 6.5 * MINUTE)).toBe(6);
  });

  test("a gap before a new epoch is found by the digest, or by a snapshot in it", async () => {
    const opening = (digest?: number) =>
      new HistoryFixture()
        .log(creates(1, 2))
        .log([txn(EPOCH + 1, { type: OpCode.createSession, timeOut: 1 }, digest)]);
    expect((await rootAt(opening(2), EPOCH + 1))!.stat.numChildren).toBe(3);
    await expect(rootAt(opening(5), EPOCH + 1)).rejects.toThrow("after 0x2 are missing");
    expect((await listed(opening().snapshot(creates(1, 5)).reader()))[2]).toMatch("after 0x2 are missing");
  });

  test("an inconsistent txn ends the list", async () => {
    const files = new HistoryFixture().log([
      ...creates(1, 1),
      txn(2, { type: OpCode.setData, path: "/n1", data: null, version: 5 }),
    ]);
    expect(await listed(files.reader())).toEqual([1, expect.stringContaining("0x2 does not fit")]);
  });

  test("a server shows no txn that is not committed", async () => {
    const reader = new HistoryFixture()
      .log(creates(1, 5))
      .reader({ server: { committed: () => zx(3), timer: TURNS } });
    expect(await listed(reader)).toEqual([1, 2, 3]);
    expect(await zxidAt(reader, 9 * MINUTE)).toBe(3);
    await expect(znodeAt(reader, "/", zx(4))).rejects.toThrow("History ends at 0x3");
  });

  test("a server forgets the txns that a new leader has truncated", async () => {
    const files = new HistoryFixture().log(creates(1, 2)).log(creates(3, 4)).log(creates(5, 6));
    let committed = 3;
    const reader = files.reader({ server: { committed: () => zx(committed), timer: TURNS } });
    expect(await listed(reader)).toEqual([1, 2, 3]);
    await files.disk.remove("/d/log.5");
    committed = EPOCH + 1;
    files.log(creates(3, 3)).log(creates(committed, committed));
    expect((await listed(reader)).slice(0, 4)).toEqual([1, 2, 3, committed]);
  });

  test("txns that were logged twice count once, and a damaged tail is reported", async () => {
    const files = new HistoryFixture().log(creates(1, 3)).log(creates(2, 5));
    expect(await listed(files.reader(), "/", 2)).toEqual([4, 5]);
    flip(files, "/d/log.2", 17_000, 17_001);
    expect(await listed(files.reader())).toEqual([
      1,
      2,
      3,
      4,
      expect.stringContaining("log.2 cannot be read beyond"),
    ]);
  });

  test("a damaged snapshot is skipped", async () => {
    const files = new HistoryFixture().log(creates(1, 3)).snapshot(creates(1, 2));
    flip(files, "/d/snapshot.2", 900, 901);
    expect((await rootAt(files, 3))!.stat.numChildren).toBe(4);
  });
});

describe("history.keep", () => {
  test.each([
    ["1min", 8],
    ["8min", 4],
    ["1d", 2],
    ["0.25MB", 6],
    ["1d, 0.25 MB", 6],
    ["8min 1GiB", 4],
    ["0MB", 8],
  ])("%s reaches back to zxid %i", async (text, oldest) => {
    const files = new HistoryFixture();
    for (let zxid = 2; zxid <= 12; zxid += 2)
      files.snapshot(creates(1, zxid)).log(creates(zxid + 1, zxid + 2));
    const keep = keepLimits.parse(text, "property");
    await purge({
      ...files,
      snapRetainCount: 3,
      history: keep.ok ? { ...keep.value!, nowMs: 14 * MINUTE } : undefined,
    });
    expect(await listed(files.reader())).toEqual(range(oldest + 1, 14));
  });

  test.each(["30", "6months", "-1d", "1d,2d", "1,5GB", "forever"])("%s is rejected", (text) => {
    expect(keepLimits.parse(text, "property").ok).toBe(false);
  });
});

test("the journal remembers a session across restarts, until its logs are purged", async () => {
  const { disk } = new HistoryFixture().log(creates(1, 1));
  const journal = () => new ActorJournal(disk, "/d");
  for (const zxid of [1, 10])
    await journal().append(
      new Map([["", `session=0x1\tuser=::1,u${zxid}\tip=::1\toperation=create`]]),
      zx(zxid),
    );
  await journal().prune(zx(9));
  expect(await (await journal().finder())("0x1", zx(9))).toEqual({ users: ["u1"], addresses: ["::1"] });
  await journal().prune(zx(10));
  expect(await disk.list("/d/history")).toEqual(["sessions.a"]);
});

test("points in time are parsed in their common formats", () => {
  const read = (text: string) => parsePointInTime(text, new Date(2030, 0, 31, 3).getTime());
  for (const text of ["0x12", "0X12", "18"]) expect(read(text)).toEqual({ zxid: 18 });
  for (const text of ["4:00", "23h", "23 hours ago", "2030-01-30 04:00:00,000"]) {
    expect(read(text)).toEqual({ timeMs: new Date(2030, 0, 30, 4).getTime() });
  }
  expect(read("1970-01-01T02:00+02:00")).toEqual({ timeMs: 0 });
  for (const text of ["", "2030-02-30", "25:00", "-1", "0xffffffffffffffff", "5 months", "10000001d"])
    expect(() => read(text)).toThrow("neither");
});

async function loggedZxids(reader: HistoryReader, after: number, through: number): Promise<number[]> {
  const zxids: number[] = [];
  for await (const records of reader.txns(zx(after), zx(through)))
    zxids.push(...records.map(({ zxid }) => zxid));
  return zxids;
}

describe("many logs", () => {
  test("yield every range of txns exactly once, although they overlap", async () => {
    const files = new HistoryFixture();
    for (const zxid of range(1, 8)) files.log(creates(zxid, zxid + 2));
    const reader = files.reader();
    for (const after of range(0, 9))
      for (const through of range(after + 1, 10))
        expect(await loggedZxids(reader, after, through)).toEqual(range(after + 1, through));
  });

  test("list any number of a znode's last changes before any txn, whatever the sizes of the records", async () => {
    const rng = createPrng(1);
    const zxidsOf: number[][] = [[], [], []];
    const txns = range(1, 56).map((zxid) => {
      const id = rng.below(3);
      const version = zxidsOf[id]!.push(zxid) - 1;
      const data = Buffer.alloc(zxid === 20 ? 140_000 : rng.below(9000));
      return txn(zxid, version === 0 ? createBody(`/${id}`, data) : setDataBody(`/${id}`, data, version));
    });
    const files = new HistoryFixture();
    for (let at = 0; at < txns.length; at += 8) files.log(txns.slice(at, at + 8));
    const reader = files.reader();
    for (const [id, zxids] of zxidsOf.entries())
      for (const last of [1, 3, 99])
        for (const to of [25, 41, 56]) {
          const lines = await linesOf(reader, {
            queryType: "changes",
            path: `/${id}`,
            to: `${to}`,
            last,
            dataBytesMax: 0,
          });
          expect(lines.flatMap((line) => (line.type === "change" ? Number(line.zxid) : []))).toEqual(
            zxids.filter((zxid) => zxid <= to).slice(-last),
          );
        }
  });

  test("with two gaps are listed past both, and past a damaged snapshot", async () => {
    const files = new HistoryFixture().log(creates(1, 1)).log(creates(5, 5)).log(creates(8, 8));
    for (const zxid of [3, 4, 7]) files.snapshot(creates(1, zxid));
    flip(files, "/d/snapshot.3", 900, 901);
    expect(await listed(files.reader())).toEqual([
      1,
      expect.stringMatching("goes on after 0x4"),
      5,
      expect.stringMatching("goes on after 0x7"),
      8,
    ]);
  });

  test("reveal the changes of ACLs beyond a gap", async () => {
    const files = new HistoryFixture();
    for (const first of [1, 5, 9, 13])
      files.log([first, first + 1].map((zxid) => txn(zxid, setAclBody("/a", OPEN_ACL, zxid))));
    const zxids = [];
    for await (const { zxid } of aclChangesAfter(await files.reader().open(), zx(1))) zxids.push(zxid);
    expect(zxids).toEqual([2, 5, 6, 9, 10, 13, 14]);
  });

  test("are rejected if they use a zxid for two txns", async () => {
    const later = [3, 4]
      .map((zxid) => txn(zxid, createBody(`/m${zxid}`)))
      .map((each) => ({ ...each, header: { ...each.header, time: 99 * MINUTE } }));
    const files = new HistoryFixture().log(creates(1, 1)).log(creates(2, 3)).log(later);
    await expect(loggedZxids(files.reader(), 0, 4)).rejects.toThrow("two different lineages");
  });
});

test("one log can hold several epochs, and a gap", async () => {
  const reader = new HistoryFixture()
    .log([1, EPOCH + 1, 2 * EPOCH + 1, 2 * EPOCH + 3].flatMap((zxid) => creates(zxid, zxid)))
    .reader();
  expect(await loggedZxids(reader, 0, 2 * EPOCH + 1)).toEqual([1, EPOCH + 1, 2 * EPOCH + 1]);
  await expect(loggedZxids(reader, 0, 2 * EPOCH + 3)).rejects.toThrow("after 0x200000001 are missing");
});

test.each([
  ["log.2", 200, 1],
  ["log.2", 6000, 2],
])("damage in %s at byte %i hides the end of an epoch until it is repaired", async (name, at, last) => {
  const files = new HistoryFixture()
    .log(creates(1, 1))
    .log(creates(2, 3))
    .log(creates(EPOCH + 1, EPOCH + 1));
  const reader = files.reader({ server: { committed: () => zx(EPOCH + 1), timer: TURNS } });
  flip(files, `/d/${name}`, at, at + 1);
  await expect(loggedZxids(reader, 0, EPOCH + 1)).rejects.toThrow(`after 0x${last} are missing`);
  files.log(creates(2, 3));
  expect(await loggedZxids(reader, 0, EPOCH + 1)).toEqual([1, 2, 3, EPOCH + 1]);
});

test("an empty newest log does not hide the txns before it", async () => {
  const files = new HistoryFixture().log(creates(1, 1)).log(creates(2, 3));
  files.disk.put("/d/log.4", Buffer.alloc(0));
  expect((await files.reader().open()).present).toBe(3);
});

test("a query waits until its server has logged what was committed at its start", async () => {
  const files = new HistoryFixture().log(creates(1, 1));
  const timer = new ManualTimer();
  let committed = 3;
  const opened = files.reader({ server: { committed: () => zx(committed++), timer } }).open();
  for (const last of [2, 3]) {
    expect(await hasSettled(opened)).toBe(false);
    files.log(creates(1, last));
    await timer.fire();
  }
  expect(await hasSettled(opened)).toBe(true);
  expect(await opened).toMatchObject({ present: 3, stored: 3 });
});

test("a query does not wait for the first txn of a new epoch", async () => {
  const reader = new HistoryFixture()
    .log(creates(1, 2))
    .reader({ server: { committed: () => zx(EPOCH), timer: TURNS } });
  expect(await loggedZxids(reader, 0, EPOCH)).toEqual([1, 2]);
});

test.each(["snapshot.2", "log.1"])("a query survives the purge of %s after its listing", async (name) => {
  const files = new HistoryFixture().log(creates(1, 2)).snapshot(creates(1, 2)).log(creates(3, 3));
  files.disk.inject({ operation: "open", path: new RegExp(`/${name}$`), code: "ENOENT" });
  expect((await rootAt(files, 3))!.stat.numChildren).toBe(4);
});

test("a snapshot from a leader is exact only after the last deletion that it shows", async () => {
  const later = [txn(4, deleteBody("/n2"))];
  for (const delay of range(0, 9)) {
    const idle = Array(delay).fill(txn(3, { type: OpCode.createSession, timeOut: 1 }));
    const files = new HistoryFixture().snapshot(creates(1, 3), [...idle, ...later], false).log(later);
    const before = await rootAt(files, 3).then((root) => `${root!.stat.numChildren} children`, String);
    expect(before).toMatch(/^4 children|History reaches back to 0x4/);
    expect((await rootAt(files, 4))!.stat.numChildren).toBe(3);
  }
});

test("the last changes include all of a txn's", async () => {
  const multi = txn(2, {
    type: OpCode.multi,
    txns: ["/a", "/b", "/c"].map((path) => createBody(path)),
  } as TxnBody);
  const reader = new HistoryFixture().log([...creates(1, 1), multi, ...creates(3, 3)]).reader();
  for (const last of [2, 3, 4]) expect(await listed(reader, "/", last)).toEqual([2, 2, 2, 3]);
});

test("an index that could not be saved is saved by a later query", async () => {
  const files = new HistoryFixture().log(creates(1, 10)).log(creates(11, 12));
  const reader = files.reader();
  files.disk.inject({ operation: "create", code: "ENOSPC", times: 1 });
  for (const _ of [1, 2]) await listed(reader);
  expect(files.disk.paths()).toContain("/d/history/index.log.1.16");
});

test("maintenance indexes a log once it is finished, and leaves the journal alone", async () => {
  const files = new HistoryFixture();
  files.disk.put("/d/history/sessions.1", Buffer.of(1));
  const { index } = files.reader();
  for (const first of [1, 9, 17]) {
    files.log(creates(first, first + 7));
    await index.update(async (work) => work());
  }
  await files.disk.remove("/d/history/index.log.1.16");
  await index.update(async (work) => work());
  expect((await files.disk.list("/d/history")).sort()).toEqual([
    "index.log.1.16",
    "index.log.9.16",
    "sessions.1",
  ]);
});
