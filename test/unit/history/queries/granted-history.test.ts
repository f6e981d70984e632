// What a team's query shows if the files lack a part of the rules' past, or the rules change while it runs.
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CREATOR_ACL, connect, parseAcl } from "../../../../src/client/index.ts";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { runQuery } from "../../../../src/history/queries/run-query.ts";
import { RULES_PATH } from "../../../../src/protocol/rules.ts";
import type { LoggedTxn } from "../../../../src/protocol/txn.ts";
import { newContext } from "../../../support/core/pipeline-parts.ts";
import { named, ruleData } from "../../../support/core/rule-fixture.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { txnsIn } from "../../../support/history/history-model.ts";
import { startInProcessServer, stopInProcessServers } from "../../../support/servers/test-server.ts";

let txns: LoggedTxn[];
/** The zxids at which the block of /team/inner begins and ends. */
let blocked: number;
let unblocked: number;

beforeAll(async () => {
  const { port, dataDir } = await startInProcessServer({ preAllocSize: "64", "admin.enableServer": "false" });
  await using zk = await connect(`127.0.0.1:${port}`, { auth: [{ scheme: "digest", auth: "root:s3cr3t" }] });
  const logged = () => txnsIn(`${dataDir}/version-2`);
  const add = (name: string, rule: string) =>
    zk.create(`${RULES_PATH}/${name}`, { data: ruleData(rule), acl: CREATOR_ACL });
  await zk.setAcl("/", parseAcl(`${named("root")}:cdrwa,world:anyone:cdrw`));
  await zk.create(RULES_PATH, { acl: CREATOR_ACL });
  await add("grant", "subtree /team history=sasl:team");
  await zk.create("/team/early", { parents: true });
  await add("block", "subtree /team/inner block");
  blocked = logged().length;
  await zk.create("/team/inner");
  await zk.create("/team/middle");
  await zk.delete("/team/inner");
  await zk.delete(`${RULES_PATH}/block`);
  unblocked = logged().length;
  await zk.create("/team/late");
  await zk.create("/team/last");
  txns = logged();
});
afterAll(stopInProcessServers);

/** The changed paths that the team sees. The server applies the txns after `present` once the query has begun. */
async function listed(files: HistoryFixture, present = txns.length): Promise<string[]> {
  const server = newContext();
  const apply = (some: LoggedTxn[]) => some.map((txn) => server.database.applyTxn(txn, NO_CHANGE_SINK));
  apply(txns.slice(0, present));
  const lines = runQuery(
    { queryType: "changes", path: "/team", depth: -1 },
    {
      reader: files.reader(),
      viewer: new ReadPolicy(() => server, [{ scheme: "sasl", id: "team" }]),
      isGranted: true,
      findActor: async () => undefined,
      nowMs: Date.now(),
      nextTurn,
    },
  );
  const first = lines.next();
  apply(txns.slice(present));
  const all = [(await first).value, ...(await Array.fromAsync(lines))];
  return all.flatMap((line) => (line.type === "change" ? line.path : []));
}

const LATER = ["/team/late", "/team/last"];

test("a removed rule hides only its own subtree", async () => {
  const files = new HistoryFixture().snapshot([]).log(txns);
  expect(await listed(files)).toEqual(["/team", "/team/early", "/team/middle", ...LATER]);
});

test("a rule is known from the oldest snapshot, after its creation has been purged", async () => {
  const files = new HistoryFixture().snapshot(txns.slice(0, blocked)).log(txns.slice(blocked - 1));
  expect(await listed(files)).toEqual(["/team/middle", ...LATER]);
});

test("history begins after a gap in which a rule may have ended", async () => {
  const files = new HistoryFixture().snapshot([]).log(txns.slice(0, unblocked - 1));
  files.snapshot(txns.slice(0, unblocked)).log(txns.slice(unblocked));
  expect(await listed(files)).toEqual(LATER);
});

test("a gap after the last change of the rules hides nothing before it", async () => {
  const files = new HistoryFixture().snapshot([]).log(txns.slice(0, unblocked));
  files.snapshot(txns.slice(0, unblocked + 1)).log(txns.slice(unblocked + 1));
  expect(await listed(files)).toEqual(["/team", "/team/early", "/team/middle", "/team/last"]);
});

test("a rule that ends while the query runs still hides its subtree", async () => {
  const files = new HistoryFixture().snapshot([]).log(txns.slice(0, unblocked - 1));
  expect(await listed(files, unblocked - 1)).toEqual(["/team", "/team/early", "/team/middle"]);
});
