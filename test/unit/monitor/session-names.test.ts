import { expect, test } from "vitest";
import { nameFromEphemerals, visibleNames } from "../../../src/monitor/applications/session-names.ts";

test("a session's name does not depend on the order of its ephemerals", () => {
  const paths = ["/services/web/1", "/brokers/ids/7", "/controller"];
  for (const order of [paths, paths.toReversed()])
    expect(nameFromEphemerals(order)).toEqual({ name: "Kafka broker 7", path: "/brokers/ids/7" });
});

test("a name is visible only if its znode and the parent are known to be readable", async () => {
  const names = ["a", "b", "c"].map((id) => [id, { name: id, path: `/${id}/1` }] as const);
  const readable = async (paths: readonly string[]) =>
    new Set(paths.filter((path) => path !== "/a" && path !== "/b/1"));
  expect([...(await visibleNames(names, readable))]).toEqual([["c", "c"]]);
  expect([...(await visibleNames(names, () => Promise.reject(new Error("lost"))))]).toEqual([]);
});
