import { expect, it } from "vitest";
import { listPages, PART, type Page } from "../../support/data/s3-listing.ts";

it("lists the parts of all pages, and nothing outside of the prefix", async () => {
  const parts = await listPages([
    {
      Contents: [{ Key: "zk/notes" }, { Key: `zz/${PART}`, Size: 1 }],
      IsTruncated: true,
      NextContinuationToken: "a",
    },
    { Contents: [{ Key: `zk/${PART}`, Size: 7 }], IsTruncated: false },
  ]);
  expect(parts).toEqual([{ name: PART, bytes: 7 }]);
});

it.each<[string, Page]>([
  ["has an object without a key", { Contents: [{ Size: 1 }] }],
  ["has no valid size", { Contents: [{ Key: `zk/${PART}` }] }],
  ["is incomplete", { IsTruncated: true }],
  ["repeats a page", { IsTruncated: true, NextContinuationToken: "a" }],
])("rejects a listing that %s", async (problem, page) => {
  await expect(listPages([page])).rejects.toMatchObject({
    kind: "unreachable",
    message: expect.stringContaining(`s3://bucket/zk/: the listing ${problem}`),
  });
});
