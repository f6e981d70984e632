import { expect, test } from "vitest";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { acl, addWatch, create, multi, remove } from "../../../support/wire/requests.ts";

const eventsOf = (client: HarnessClient) =>
  Array.from({ length: client.frames.length }, () => client.event());

function watching(server: CoreHarness, peerAddress = "192.0.2.1"): HarnessClient {
  const client = server.connect(30_000, { peerAddress });
  submit(client, addWatch("/a", 1));
  client.flush();
  return client;
}

test("withheld events are released rule by rule, and the last one of a path tells its state", () => {
  const server = new CoreHarness();
  const admin = becomeAdministrator(server.connect());
  zk.created(admin, "/a");
  const client = watching(server);
  const rules = ["/a/c", "/a/b"].map((path) => storeRule(admin, `subtree ${path} block`));
  submit(admin, create("/a/b"), create("/a/c"), remove("/a/c"), create("/a/c"));
  const released = rules.map((rule) => {
    submit(admin, remove(rule));
    server.advance(1);
    return eventsOf(client).map(({ type, path }) => `${type} ${path}`);
  });
  expect(released).toEqual([["2 /a/c", "1 /a/c"], ["1 /a/b"]]);
});

test("each event of a multi is checked against its own ACL for each watcher", () => {
  const server = new CoreHarness();
  const clients = ["192.0.2.2", "192.0.2.1", "192.0.2.3"].map((address) => watching(server, address));
  submit(
    server.connect(),
    multi(
      create("/a", { acl: [acl(5, "world", "anyone")] }),
      create("/a/b", { acl: [acl(1, "ip", "192.0.2.1")] }),
    ),
  );
  expect(clients.map((client) => eventsOf(client).map(({ path }) => path))).toEqual([
    ["/a"],
    ["/a", "/a/b"],
    ["/a"],
  ]);
});
