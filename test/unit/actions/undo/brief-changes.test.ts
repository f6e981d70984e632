import { expect, test } from "vitest";
import { briefChanges } from "../../../../src/actions/undo/brief-changes.ts";
import { sendHistoryQuery } from "../../../../src/client/feed/send-history-query.ts";
import { op } from "../../../../src/client/index.ts";
import { HistoryError, type HistoryQuery } from "../../../../src/protocol/history.ts";
import { actionWorld, collect } from "../../../support/clients/action-world.ts";

const world = actionWorld();

const send = (query: HistoryQuery) => sendHistoryQuery(world.zk, query);

async function* sendToOlderServer(query: HistoryQuery) {
  if (query.detail !== undefined) throw new HistoryError("BADARGUMENTS", 'changes has no parameter "detail"');
  yield* send(query);
}

test("a brief list has the same deletes as the full list of an older server, and hides the same", async () => {
  const { zk, ann } = world;
  const path = await world.plant("/a", "/b", "/private", "/private/x");
  await world.protect(`${path}/private`, "c");
  await zk.multi([op.set(`${path}/a`, "longer"), op.create(`${path}/lock`, { mode: "ephemeral" })]);
  await ann.multi(["/b", "/private/x", "/private", "/lock", "/a"].map((name) => op.delete(path + name)));
  const query = { queryType: "changes", path, depth: -1 } as const;
  const types = (await collect(send({ ...query, detail: "brief" }))).map(({ type }) => type);
  expect(types.join(" ")).toBe("change brief brief change brief change brief brief note range");
  const [brief, full] = await Promise.all(
    [send, sendToOlderServer].map((each) => collect(briefChanges(each, query))),
  );
  expect(full).toMatchObject(brief!);
  expect(brief!.filter((line) => "kind" in line && line.kind === "delete")).toMatchObject([
    { path: `${path}/b`, mode: "persistent", dataLength: 2 },
    { path: `${path}/lock`, mode: "ephemeral", czxid: expect.any(String) },
    { path: `${path}/a`, dataLength: 6, txn: { session: String(ann.session!.id) } },
  ]);
});

test("a query that is wrong for another reason fails", async () => {
  await expect(collect(briefChanges(send, { queryType: "changes", path: "/", to: "soon" }))).rejects.toThrow(
    "soon",
  );
});
