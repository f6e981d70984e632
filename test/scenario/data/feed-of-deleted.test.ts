import { describe, expect, onTestFinished, test } from "vitest";
import { CREATOR_ACL, OPEN_ACL } from "../../../src/client/index.ts";
import { FEED_LIMITS } from "../../../src/server/feed/limits.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { withFeedLimits } from "../../support/servers/feed-limits.ts";

/** A server with the owner of some secrets, and an outside user who reads the feed from its beginning. */
async function setUp(recentBytesMax: number) {
  withFeedLimits({ recentBytesMax });
  const server = await startTestServer();
  onTestFinished(async () => await server[Symbol.asyncDispose]());
  const owner = await server.connect();
  const stranger = await server.connect();
  await owner.addAuth("digest", "owner:secret");
  const read = async (reader = stranger, top = "/"): Promise<string[]> => {
    const { mzxid } = await owner.set(top, "end");
    const lines: string[] = [];
    for await (const { zxid, kind, path, data } of reader.changes(top, { from: 0 })) {
      if (zxid === mzxid) break;
      if (path !== top) lines.push(`${kind} ${path} ${Buffer.from(data ?? [])}`.trim());
    }
    return lines;
  };
  return { owner, stranger, read };
}

describe.each([
  ["memory", FEED_LIMITS.recentBytesMax, true],
  ["the logs", 1, false],
  ["the logs and then memory", FEED_LIMITS.recentBytesMax, false],
])("a feed from %s", (_source, recentBytesMax, recordsFromStart) => {
  test("does not reveal the children of a private znode after its deletion", async () => {
    const { owner, stranger, read } = await setUp(recentBytesMax);
    if (recordsFromStart) await read();
    await owner.create("/private", { acl: CREATOR_ACL });
    await owner.create("/private/token");
    await owner.create("/private/token/a");
    // As in ZooKeeper, a user who knows the name needs no permission on the ancestors.
    expect(await read(stranger, "/private/token")).toEqual(["created /private/token/a"]);
    await owner.deleteAll("/private");
    expect(await read()).toEqual([]);
    await stranger.create("/private");
    expect(await read(stranger, "/private")).toEqual([]);
    expect(await read(owner)).toContain("created /private/token");
  });

  test("hides what was locked before its deletion, but not what was unlocked again", async () => {
    const { owner, stranger, read } = await setUp(recentBytesMax);
    if (recordsFromStart) await read();
    for (const path of ["/locked", "/locked/child", "/unlocked"]) await owner.create(path, { data: "old" });
    await owner.setAcl("/unlocked", CREATOR_ACL);
    expect(await read()).toContain("created /locked/child old");
    await owner.setAcl("/unlocked", OPEN_ACL);
    await owner.setAcl("/locked", CREATOR_ACL);
    await owner.deleteAll("/locked");
    await stranger.create("/locked", { data: "new" });
    await stranger.setAcl("/locked", OPEN_ACL);
    expect(await read()).toEqual([
      "created /unlocked old",
      "aclChanged /unlocked",
      "aclChanged /unlocked old",
      "aclChanged /locked",
      "created /locked new",
      "aclChanged /locked new",
    ]);
    expect(await read(owner)).toContain("created /locked/child old");
  });
});
