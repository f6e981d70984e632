import { describe, expect, test } from "vitest";
import { keepLimits } from "../../../src/config/schema/history-options.ts";
import { OPEN_ACL } from "../../../src/core/tree/acl-cache.ts";
import { ActorJournal } from "../../../src/history/actor-journal.ts";
import type { HistoryReader } from "../../../src/history/history-reader.ts";
import { addKeysOfTxn } from "../../../src/history/index/keys.ts";
import { parsePointInTime } from "../../../src/history/point-in-time.ts";
import { zxidAtTime } from "../../../src/history/replay/reach.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { encodeTxn, type LoggedTxn, type TxnBody } from "../../../src/protocol/txn.ts";
import { WorkShare } from "../../../src/server/history/work-share.ts";
import { purge } from "../../../src/storage/retention.ts";
import { range, TURNS, zx } from "../../support/data/storage.ts";
import { createBody } from "../../support/data/tree.ts";
import { HistoryFixture } from "../../support/history/history-fixture.ts";
import { linesOf, znodeAt } from "../../support/history/history-model.ts";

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
