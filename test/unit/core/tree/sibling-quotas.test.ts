import { expect, test } from "vitest";
import { text, zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";

test("a quota keeps counting when another with a path of the same length is removed", () => {
  const client = new CoreHarness().connect();
  for (const top of ["/a", "/b"]) {
    const quota = `/zookeeper/quota${top}`;
    for (const path of [top, quota, `${quota}/zookeeper_limits`, `${quota}/zookeeper_stats`])
      zk.created(client, path);
  }
  expect(zk.delete(client, "/zookeeper/quota/a/zookeeper_limits")).toBe(0);
  zk.created(client, "/b/child");
  expect(text(zk.data(client, "/zookeeper/quota/b/zookeeper_stats").data)).toBe("count=2,bytes=0");
});
