// Listings that take several replies, from a server that answers from a script.

import { expect, test, vi } from "vitest";
import { readChildren } from "../../../../src/client/bulk/bulk-reads.ts";
import { listPages } from "../../../../src/client/bulk/children-pages.ts";
import { checkDeletion, childPaths } from "../../../../src/client/bulk/deletion-check.ts";
import { scanChildren } from "../../../../src/client/bulk/scan-calls.ts";
import { NOT_OFFERED } from "../../../../src/client/bulk/server-offer.ts";
import { OPEN_ACL } from "../../../../src/client/index.ts";
import type { Call } from "../../../../src/client/machine/call.ts";
import { collect } from "../../../support/clients/action-world.ts";
import { callContext } from "../../../support/clients/idle-client.ts";
import { keeperError } from "../../../support/clients/replies.ts";

const page = (names: string, nextCzxid: number, nextOffset = 0, numChildren = 0) => ({
  children: [...names],
  stat: { numChildren },
  nextCzxid,
  nextOffset,
});

function answering(...replies: unknown[]) {
  const submit = vi.fn(async (_call: Call) => replies.shift());
  const client = { chroot: "", get: async () => ({}) };
  return { submit, context: callContext({ client, offer: { submit } }) };
}

test("the children of one multi form one page, even if they need several replies", async () => {
  const { submit, context } = answering(
    page("ab", 5, 2),
    page("cd", 5, 4),
    page("ef", 6, 1),
    page("fg", -1, -1),
  );
  const pages = await collect(listPages(context, "/p", undefined, 10, {}));
  expect(pages.map(({ children }) => children.join(""))).toEqual(["abcde", "fg"]);
  expect(submit.mock.calls.map(([call]) => call.extra)).toMatchObject(
    [
      [0, 0],
      [5, 2],
      [5, 4],
      [6, 0],
    ].map(([minCzxid, czxidOffset]) => ({ minCzxid, czxidOffset })),
  );
});

test("a deletion stops listing a parent that keeps growing", async () => {
  const { context } = answering(page("a", 2, 0, 2), page("b", 3, 0, 3), page("c", -1, -1, 4));
  expect(await collect(childPaths(context, [{ path: "/p", children: 2 }], {}))).toEqual([["/p/a"], ["/p/b"]]);
});

test("childrenWithData has the first Stat, and a recreated child once", async () => {
  const { context } = answering(NOT_OFFERED, page("a", 2, 0, 2), page("b", 3, 0, 3), page("a", -1, -1, 4));
  expect(await readChildren(context, "/p", {})).toEqual({
    children: [{ name: "a" }, { name: "b" }],
    stat: { numChildren: 2 },
  });
});

test("a check before a deletion adds up the pages of a scan", async () => {
  const scans = [[7, 0], undefined].map((next) => ({
    entries: [],
    denied: { count: 0, paths: [] },
    rest: { znodes: 600 },
    next,
  }));
  const submit = vi.fn(async (_call: Call) => ({
    data: Buffer.from(JSON.stringify(scans.shift())),
  }));
  const get = () => Promise.reject(keeperError("NONODE", "/p", "getData"));
  const client = { chroot: "", get, getAcl: async () => ({ acl: OPEN_ACL }) };
  const context = callContext({
    client,
    dispatcher: { submit },
    offer: { submit: answering(page("a", 2, 0, 1200)).submit },
  });
  expect(await checkDeletion(context, "/p", { requireReadable: false, namesBytesMax: 0 }, {})).toMatchObject({
    size: 1201,
  });
  expect(new Set(submit.mock.calls.map(([{ path }]) => path)).size).toBe(2);
});

test.each([
  ["NONODE", undefined],
  ["BADARGUMENTS", undefined],
  ["NOAUTH", "failed"],
] as const)("a scan that gets %s is %s", async (code, result) => {
  const dispatcher = { submit: () => Promise.reject(keeperError(code, "/", "getData")) };
  const scan = scanChildren(callContext({ dispatcher }), { path: "/", top: 1, from: [0, 0] }, {});
  expect(await scan.catch(() => "failed")).toBe(result);
});
