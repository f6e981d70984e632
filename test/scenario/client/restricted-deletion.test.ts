import { expect, test } from "vitest";
import { addRule } from "../../../src/actions/rules.ts";
import { CREATOR_ACL } from "../../../src/client/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";

test.each([
  ["subtree /app/a/kept write=ip:192.0.2.1", 6],
  ["subtree /app/a/kept read=ip:192.0.2.1 write=ip:192.0.2.1", 6],
  ["subtree /app/a write=ip:192.0.2.1", 6],
  ["subtree /app write=ip:192.0.2.1", 6],
  ["subtree /app/a/missing write=ip:192.0.2.1", 0],
  ["subtree /app/a/missing read=ip:192.0.2.1 write=ip:192.0.2.1", 0],
  ["subtree /app/a/own write=ip:192.0.2.1", 0],
])("deleteAll under the rule %s leaves %i znodes", async (rule, left) => {
  await using server = await startTestServer();
  const ann = await server.connect({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  await ann.setAcl("/", CREATOR_ACL);
  for (const path of ["/app/a/kept", "/app/a/b/c/d"]) await ann.createAll(path);
  const app = (await server.connect()).namespace("/app");
  await app.create("/a/own", { mode: "ephemeral" });
  await addRule(ann, { rule });
  const error = await app.deleteAll("/a", { batchSize: 1 }).catch((error) => error);
  expect(error?.code).toBe(left === 0 ? undefined : "NOAUTH");
  expect(await ann.countDescendants("/app")).toBe(left);
});
