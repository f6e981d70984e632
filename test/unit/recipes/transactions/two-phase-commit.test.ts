import { describe, expect, test, vi } from "vitest";
import { KeeperError } from "../../../../src/client/errors.ts";
import { textOf } from "../../../../src/recipes/shared/znode-path.ts";
import { TwoPhaseCommit } from "../../../../src/recipes/transactions/two-phase-commit.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { advance, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

async function start() {
  const world = await instantServer();
  const [own, rival] = [new TwoPhaseCommit(world.zk, "/t"), new TwoPhaseCommit(world.other, "/t")];
  await own.begin(["a", "b"]);
  const replace = () => rival.forget().then(() => rival.begin(["a", "b"]));
  const agree = () => Promise.all(["a", "b"].map((site) => rival.vote(site, "commit")));
  const decision = () =>
    world.other.get("/t/decision").then(
      ({ data }) => textOf(data),
      () => "none",
    );
  return { ...world, own, rival, replace, agree, decision };
}

describe.each(["begin", "proposal"])("after %s, the transaction is replaced during an outage", (first) => {
  test.each([
    ["", "vote", false],
    ["", "decide", false],
    ["", "forget", false],
    ["vote", "vote", true],
    ["vote", "decide", false],
    ["vote", "forget", false],
    ["decide", "vote", true],
    ["decide", "decide", true],
    ["decide", "forget", false],
    ["outcome", "vote", true],
    ["outcome", "decide", true],
    ["outcome", "forget", false],
    ["forget", "vote", true],
    ["forget", "decide", true],
    ["forget", "forget", true],
  ] as const)("with %j done, %s reaches the successor: %s", async (done, method, isReached) => {
    const { zk, other, link, own, rival, replace, agree, decision } = await start();
    const commit = first === "begin" ? own : new TwoPhaseCommit(zk, "/t");
    if (first === "proposal") await commit.proposal();
    const call = (name: Exclude<typeof done, "">) =>
      name === "vote" ? commit.vote("a", "commit") : commit[name]();
    await agree();
    if (done === "outcome") await rival.decide();
    if (done !== "") await call(done);
    link.cut();
    const result = valueOrError(call(method));
    await replace();
    await rival.vote("b", "abort");
    await link.heal();
    const isUntouched = (await other.exists("/t/s_a"))?.version === 0 && (await decision()) === "none";
    expect([!isUntouched, (await result) instanceof KeeperError]).toEqual([
      isReached,
      !isReached && method !== "forget",
    ]);
  });
});

test("a second outage does not make a call accept the successor", async () => {
  const { zk, link, own, replace } = await start();
  link.cut();
  const reads = new HeldCalls();
  beforeCall(zk, "exists", "", reads.call);
  const voted = valueOrError(own.vote("a", "commit"));
  await replace();
  await link.heal();
  await zk.get("/t");
  link.cut();
  await link.heal();
  await reads.resolve(0);
  expect(await voted).toMatchObject({ code: "NONODE", outcome: "not-applied" });
});

test("a begin without a reply can be forgotten", async () => {
  const { other, link, own, rival } = await start();
  await rival.forget();
  link.loseReplyOf("multi");
  await expect(own.begin(["a"])).rejects.toMatchObject({ outcome: "unknown" });
  await Promise.all([own.forget(), link.heal()]);
  expect(await other.exists("/t")).toBeNull();
});

test("a delayed commit does not decide the successor", async () => {
  const { zk, own, replace, agree, decision } = await start();
  await agree();
  beforeCall(zk, "multi", "", replace);
  await expect(own.decide()).rejects.toThrow();
  expect(await decision()).toBe("none");
});

test("an abort that was denied does not decide the successor", async () => {
  const { zk, own, rival, replace, decision } = await start();
  vi.spyOn(process, "emitWarning").mockReturnValue();
  const decided = valueOrError(own.decide());
  await advance();
  beforeCall(zk, "multi", "", () => replace().then(() => Promise.reject(keeperError("QUOTAEXCEEDED"))));
  await rival.vote("a", "abort");
  await advance(50);
  expect([await decided, await decision()]).toMatchObject([{ code: "NONODE" }, "none"]);
});

test("an aborted wait decides abort, which ends the wait of another coordinator", async () => {
  const { own, rival } = await start();
  const waiting = rival.decide();
  expect([await own.decide({ signal: AbortSignal.abort() }), await hasSettled(waiting)]).toEqual([
    "abort",
    true,
  ]);
  expect(await waiting).toBe("abort");
});

test.each([
  [false, "abort"],
  [true, "none"],
])("a deadline in an outage (forgotten meanwhile: %s) stores %s later", async (isForgotten, expected) => {
  const { zk, link, own, rival, decision } = await start();
  const warned = vi.fn();
  vi.spyOn(zk, "recipeLog", "get").mockReturnValue({ debug() {}, info() {}, warn: warned });
  link.cut();
  const decided = valueOrError(own.decide({ deadlineMs: 10 }));
  await advance(10);
  expect(await decided).toMatchObject({ name: "DeadlineError", outcome: "unknown" });
  if (isForgotten) await rival.forget();
  await link.heal();
  expect([await decision(), warned.mock.calls]).toEqual([expected, []]);
});

test.each([
  [false, "abort"],
  [true, "none"],
])("a deleted transaction (during an outage: %s) is decided as %s", async (isUnseen, expected) => {
  const { link, own, rival, replace, decision } = await start();
  const decided = valueOrError(own.decide({ deadlineMs: 5000 }));
  for (const step of [
    replace,
    () => rival.vote("a", "commit"),
    () => isUnseen && link.cut(),
    () => rival.forget(),
    link.heal,
  ]) {
    await advance();
    await step();
  }
  // All timers of the deadline fire in one turn, because the grace period after it runs in real time.
  vi.advanceTimersByTime(5000);
  await decided;
  expect(await decision()).toBe(expected);
});
