// A query that loads only the changed znodes must show a viewer what one that loads its whole subtree shows.
import { afterAll, beforeAll, expect, test } from "vitest";
import { nextTurn } from "../../../../src/base/pacing.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { CREATOR_ACL, connect, parseAcl } from "../../../../src/client/index.ts";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import type { HistoryReader } from "../../../../src/history/history-reader.ts";
import { runQuery } from "../../../../src/history/queries/run-query.ts";
import type { HistoryLine, HistoryQuery } from "../../../../src/protocol/history.ts";
import { RULES_PATH } from "../../../../src/protocol/rules.ts";
import type { LoggedTxn } from "../../../../src/protocol/txn.ts";
import { collect } from "../../../support/clients/action-world.ts";
import { newContext } from "../../../support/core/pipeline-parts.ts";
import { named, ruleData } from "../../../support/core/rule-fixture.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { txnsIn } from "../../../support/history/history-model.ts";
import { randomWrites } from "../../../support/history/random-writes.ts";
import { startInProcessServer, stopInProcessServers } from "../../../support/servers/test-server.ts";

let txns: LoggedTxn[];
let reader: HistoryReader;
let viewer: ReadPolicy;
let beforeRule: number;

beforeAll(async () => {
  const { port, dataDir } = await startInProcessServer({
    extendedTypesEnabled: "true",
    preAllocSize: "64",
    forceSync: "no",
    "admin.enableServer": "false",
  });
  const open = () => connect(`127.0.0.1:${port}`, { auth: [{ scheme: "digest", auth: "root:s3cr3t" }] });
  const restricted = [`${named("root")}:cdrwa`];
  await using zk = await open();
  await zk.setAcl("/", parseAcl(`${named("root")}:cdrwa,world:anyone:cdrw`));
  await randomWrites(open, createPrng(5), 200, restricted);
  beforeRule = txnsIn(`${dataDir}/version-2`).length;
  await zk.create(RULES_PATH, { acl: CREATOR_ACL });
  await zk.create(`${RULES_PATH}/rule-`, {
    data: ruleData(`subtree /ab/xy read=${named("root")}`),
    acl: CREATOR_ACL,
    mode: "persistent-sequential",
  });
  await randomWrites(open, createPrng(6), 80, restricted);
  txns = txnsIn(`${dataDir}/version-2`);
  const files = new HistoryFixture().snapshot([]).log(txns.slice(0, 51));
  for (let at = 50; at + 1 < txns.length; at += 50)
    files.log(txns.slice(at + 1, at + 51)).snapshot(txns.slice(0, at), txns.slice(at, at + 20));
  reader = files.reader();
  const server = newContext();
  for (const txn of txns) server.database.applyTxn(txn, NO_CHANGE_SINK);
  viewer = new ReadPolicy(() => server, []);
}, 120_000);
afterAll(stopInProcessServers);

/** The lines of a query without and with a limit on what it loads, or its error as the only line. */
function answers(query: HistoryQuery, policy: ReadPolicy | undefined): Promise<HistoryLine[][]> {
  const options = { reader, findActor: async () => undefined, nowMs: Date.now(), nextTurn };
  return Promise.all(
    [0, 1000].map((changedPathsMax) =>
      collect(runQuery(query, { ...options, ...(policy && { viewer: policy }), changedPathsMax })).catch(
        ({ message }: Error): HistoryLine[] => [{ type: "note", text: message }],
      ),
    ),
  );
}

const isShown = ({ type }: HistoryLine): boolean => type !== "hidden";

test.each(["changes", "diff", "undo"] as const)(
  "%s shows a restricted viewer what the query of the whole subtree shows",
  { timeout: 120_000 },
  async (queryType) => {
    expect([viewer.rulesAllow("/ab/x"), viewer.rulesAllow("/ab/xy")]).toEqual([true, false]);
    const rng = createPrng(7);
    let [withOmissions, withResults] = [0, 0];
    for (let round = 0; round < 60; round++) {
      const from = 2 + rng.below(txns.length - 2);
      const query = {
        queryType,
        path: ["/", "/", "/a", "/ab", "/ab/x", "/a/xy"][rng.below(6)]!,
        depth: -1,
        from: String(from),
        to: String(Math.min(txns.length, from + rng.below(round % 2 === 0 ? 6 : 120))),
        ...(queryType === "changes" && round % 3 === 0 && { last: 1 + rng.below(12) }),
      };
      const [whole = [], narrowed = []] = await answers(query, viewer);
      expect(narrowed.filter(isShown), JSON.stringify(query)).toEqual(whole.filter(isShown));
      // A subtree without changes is not visited, so nothing of it is left out.
      expect(whole, JSON.stringify(query)).toEqual(expect.arrayContaining(narrowed));
      if (/"hidden"|hides them/.test(JSON.stringify(narrowed))) withOmissions++;
      if (narrowed.some((line) => "before" in line || "after" in line)) withResults++;
    }
    expect(Math.min(withOmissions, withResults)).toBeGreaterThan(5);
  },
);

test.each(["diff", "undo"] as const)("%s of the root leaves out the rules", async (queryType) => {
  const query = { queryType, path: "/", depth: -1, from: String(beforeRule) };
  for (const policy of [undefined, viewer])
    for (const lines of await answers(query, policy)) {
      expect(lines.at(-1)).toMatchObject({ type: "range" });
      expect(JSON.stringify(lines)).not.toContain(RULES_PATH);
    }
});
