import { expect, test } from "vitest";
import { parentOf } from "../../../src/protocol/path.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

test("find prints each znode once and before its descendants, in a tree of several pages and steps", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const parents = Array.from({ length: 900 }, (_, at) => `/t/${at}`);
  const paths = parents.flatMap((parent) => [parent, `${parent}/a`, `${parent}/a/b`]);
  await Promise.all(["/t", ...paths].map((path) => zk.create(path)));
  const { out } = await runMenagerie(["find", "/t", "--server", server.connectString]);
  const lines = out.trimEnd().split("\n");
  expect(lines.toSorted()).toEqual(paths.toSorted());
  expect(lines.filter((path, at) => lines.includes(parentOf(path)!, at))).toEqual([]);
});
