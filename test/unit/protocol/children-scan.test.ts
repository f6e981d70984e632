import { expect, test } from "vitest";
import {
  keepLargest,
  parseScanPath,
  type ScanRequest,
  scannedStat,
  scanPath,
} from "../../../src/protocol/children-scan.ts";
import { Int64 } from "../../../src/protocol/int64.ts";

test.each<ScanRequest>([
  { path: "/", top: 0, from: [0, 0] },
  { path: "/a/scan", top: 9999, from: [Number.MAX_SAFE_INTEGER, 2 ** 32 - 1] },
])("a scan of $path survives its encoding", (request) => {
  expect(parseScanPath(scanPath(request))).toEqual(request);
  expect(parseScanPath(`${scanPath(request)}/a`)).toBeUndefined();
});

test("the largest subtrees are kept by weight, and the earlier one wins a tie", () => {
  const items = [
    [1, 100],
    [2, 0],
    [3, 0],
    [1, 99],
  ].map(([znodes, bytes]) => ({ znodes: znodes!, bytes: bytes! }));
  const largest: typeof items = [];
  expect(items.map((item) => keepLargest(largest, item, 2))).toEqual([
    undefined,
    undefined,
    items[1],
    items[3],
  ]);
  expect(largest).toEqual([items[2], items[0]]);
});

test.each([
  ["ttl", undefined, "ttl"],
  ["container", undefined, "container"],
  [undefined, undefined, "persistent"],
  [undefined, "0xff00000000000001", "ephemeral"],
])("a znode stored as %s with the owner %s is %s", (stored, owner, kind) => {
  const stat = { czxid: 1, mzxid: 2, pzxid: 3, ctime: 4, mtime: 5, version: 6, cversion: 7, aversion: 8 };
  expect(scannedStat({ ...stat, ephemeralOwner: Int64.fromHex(owner ?? "0") }, stored)).toEqual({
    ...stat,
    owner,
    kind,
  });
});
