import { expect, test } from "vitest";
import { readSubtree } from "../../../src/actions/export/export.ts";
import { withConnection } from "../../../src/cli/session/with-session.ts";
import { op } from "../../../src/client/index.ts";
import { RENEWED_DEADLINES, renewsDeadlines } from "../../../src/client/renewed-deadlines.ts";
import { parseLimitRules } from "../../../src/core/pipeline/fairness/limit-rules.ts";
import { CLIENT_OPTIONS } from "../../../src/dashboard/login/visitors.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { runScript } from "../../support/recipes/actor.ts";
import { TappedServer } from "../../support/recipes/contract/tapped-server.ts";
import { resultOf } from "../../support/recipes/scenario.ts";

const DEADLINE_MS = 5000;
/** After a bulk read, a limit pauses the replies for a sixth of this. As with the defaults, the deadline is longer. */
const SESSION_TIMEOUT_MS = 18_000;

/** A client that may send 20 requests a second, and 300 znodes below /t. */
async function limited(options: object) {
  const server = new TappedServer();
  const actor = server.connect("operator", {
    ...options,
    requestDeadlineMs: DEADLINE_MS,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
  });
  const run = <T>(work: Promise<T>) => runScript(server.clock, 400_000, work);
  const paths = ["/t", ...Array.from({ length: 300 }, (_, at) => `/t/n${at}`)];
  await run(actor.zk.multi(paths.map((path) => op.create(path))));
  server.machine.stats.limitRules = parseLimitRules("address * requests=20");
  return { actor, zk: actor.zk, run, paths };
}

test("an export outlasts the deadline of its calls while the server keeps replying", async () => {
  const { zk, run } = await limited(RENEWED_DEADLINES);
  const { znodes } = await run(readSubtree(zk, "/t", () => {}, new AbortController().signal));
  expect(znodes).toHaveLength(301);
});

test.each([
  ["of other clients", {}, {}],
  ["that a call specifies", RENEWED_DEADLINES, { deadlineMs: DEADLINE_MS }],
])("the deadline %s is not renewed", async (_, options, callOptions) => {
  const { zk, run, paths } = await limited(options);
  const results = await run(Promise.all(paths.map((path) => resultOf(zk.get(path, callOptions)))));
  expect([results[0], results.at(-1)]).toEqual(["ok", "DeadlineError not-applied"]);
});

test("a call fails one deadline after the last reply", async () => {
  const { actor, zk, run, paths } = await limited(RENEWED_DEADLINES);
  const calls = paths.map((path) => resultOf(zk.get(path)).then((result) => ({ result, atMs: actor.nowMs })));
  void calls[200]!.then(() => (actor.route.stalledUntilMs = actor.nowMs + 3 * DEADLINE_MS));
  const ends = await run(Promise.all(calls));
  const repliedMs = ends.findLast(({ result }) => result === "ok")!.atMs;
  expect(ends.at(-1)).toEqual({ result: "DeadlineError not-applied", atMs: repliedMs + DEADLINE_MS });
});

test("the commands and the dashboard renew their deadlines", async () => {
  await using server = await startTestServer();
  const command = { flags: { server: server.connectString }, variables: {} };
  const options = await withConnection(command, {}, async (_, all) => all);
  expect([options, CLIENT_OPTIONS].map(renewsDeadlines)).toEqual([true, true]);
});
