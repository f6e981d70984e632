import { once } from "node:events";
import { describe, expect, test, vi } from "vitest";
import { type Assignment, NO_ASSIGNMENT, partitionPaths } from "../../../../src/recipes/partitions/layout.ts";
import { Membership } from "../../../../src/recipes/partitions/membership.ts";
import {
  PartitionWorker,
  type PartitionWorkerOptions,
} from "../../../../src/recipes/partitions/partition-worker.ts";
import { PlannerElection } from "../../../../src/recipes/partitions/planner-election.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { Lifecycle } from "../../../../src/recipes/shared/lifecycle.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { HeldCalls } from "../../../support/held-calls.ts";
import { advance, EXPIRY_MS, valueOrError } from "../../../support/recipes/instant-server.ts";
import {
  atOnce,
  countListeners,
  delayNext,
  deny,
  observedServer,
} from "../../../support/recipes/instant-steps.ts";

/** The test plays the planner, whose place in the election is taken and always answers. */
async function start(options: Partial<PartitionWorkerOptions> = {}) {
  const world = await observedServer();
  const { zk, other, paths, text } = world;
  await other.createAll("/w/planner/latch-", { mode: "ephemeral-sequential" });
  vi.spyOn(PlannerElection.prototype, "replaceSilentPlanners").mockResolvedValue(true);
  const worker = await new PartitionWorker(zk, "/w", {
    partitions: [..."dcbaa"],
    handler: (_, { signal }) => once(signal, "abort"),
    ...world.reports,
    ...options,
  }).start();
  const list = (await paths("/w/workers"))[0]!;
  const assign = async (assignment: Partial<Assignment>) => {
    await other.set(
      (await paths("/w/assignments"))[0]!,
      JSON.stringify({ ...NO_ASSIGNMENT, probe: 1, ...assignment }),
    );
    await advance();
  };
  return {
    ...world,
    worker,
    assign,
    list,
    status: async () => JSON.parse(await text((await paths(list))[0]!)),
  };
}

test.each([undefined, "me"])(
  "a worker with the identifier %s publishes a sorted list, and runs only what is in it",
  async (identifier) => {
    const { worker, assign, status, text, list } = await start({ identifier });
    await assign({ partitions: [..."cxa"], probe: 4 });
    expect([worker.owned, JSON.parse(await text(list)), await status()]).toMatchObject([
      [..."ac"],
      [..."abcd"],
      { answered: 4, isNamed: identifier !== undefined },
    ]);
  },
);

test("the limit of the list counts bytes", async () => {
  await expect(start({ partitions: ["字".repeat(300_000)] })).rejects.toThrow("not 900004");
});

test("a worker stands for planner once it is admitted and off probation, and only once", async () => {
  const { assign, paths, other, reports } = await start();
  for (const [assignment, candidates] of [
    [{ probe: 0 }, 1],
    [{ probationMs: 1 }, 1],
    [{}, 2],
  ] as const) {
    await assign(assignment);
    expect(await paths("/w/planner")).toHaveLength(candidates);
  }
  await other.delete((await paths("/w/assignments"))[0]!);
  await advance();
  await assign({});
  expect([(await paths("/w/planner")).length, reports.onError.mock.calls]).toEqual([2, []]);
});

test("a worker that waits for admission probes the planner once", async () => {
  await start();
  await advance(5000);
  expect(PlannerElection.prototype.replaceSilentPlanners).toHaveBeenCalledOnce();
});

test("each problem and each quarantine is reported when it begins", async () => {
  const { assign, status, reports } = await start();
  const notices = [
    { problem: "restart-loop", message: "a" },
    { problem: "unresponsive", message: "b" },
  ] as const;
  for (const count of [1, 2, 2]) await assign({ notices: notices.slice(0, count), quarantineMs: count });
  expect(reports.onError.mock.calls.flat()).toMatchObject(notices);
  expect([reports.onWarning.mock.calls.length, (await status()).notices.length]).toEqual([1, 1]);
  await assign({});
  expect((await status()).notices).toEqual([]);
});

test("the status has at most three notices", async () => {
  const { assign, status } = await start({ handler() {} });
  await assign({ partitions: [..."abcd"] });
  expect((await status()).notices).toHaveLength(3);
});

test("all calls of close end with the handover and the stop timeout", async () => {
  const { worker, assign, paths } = await start({ handler: new HeldCalls().call, stopTimeoutMs: 100 });
  await assign({ partitions: ["a"] });
  const closed = Promise.all([worker.close(), worker.close()]);
  await assign({});
  await advance(100);
  await atOnce(closed);
  expect(await paths("/w/owners")).toEqual(["/w/owners/a"]);
});

test("an outage ends the handover", async () => {
  const { worker, assign, link } = await start({ onSuspended: "keep" });
  await assign({ partitions: ["a"] });
  void worker.close();
  await advance();
  expect(worker.owned).toEqual(["a"]);
  link.cut();
  await advance();
  expect(worker.owned).toEqual([]);
});

test("an assignment whose read was denied is read again", async () => {
  const { zk, worker, assign } = await start();
  const permit = deny(zk, "get", /assignments/);
  await assign({ partitions: ["a"] });
  permit();
  await advance(100);
  expect(worker.owned).toEqual(["a"]);
});

test("the partitions of an expired session are not locked again", async () => {
  const handler = vi.fn();
  const { assign, link } = await start({ handler });
  await assign({ partitions: ["a"] });
  link.cut();
  await advance(EXPIRY_MS);
  await link.heal();
  expect(handler).toHaveBeenCalledOnce();
});

test("a planner reports its own problem once", async () => {
  const { zk, other, reports } = await observedServer();
  const options = { identifier: "twin", partitions: [], handler() {} };
  await other.createAll("/w/workers/list", { data: "[]" });
  await other.createAll("/w/assignments/old", { data: JSON.stringify(NO_ASSIGNMENT) });
  await other.create("/w/workers/list/old", {
    data: JSON.stringify({ identifier: "twin", isNamed: true, host: "", answered: 0, notices: [] }),
  });
  await new PartitionWorker(zk, "/w", { ...options, ...reports }).start();
  await advance();
  expect(reports.onError.mock.calls.filter(([{ problem }]) => problem === "same-identifier")).toHaveLength(1);
});

describe("a membership", () => {
  async function create() {
    const world = await observedServer();
    const onAssignment = vi.fn();
    const context = {
      client: world.zk,
      paths: partitionPaths("/w"),
      lifecycle: new Lifecycle(world.zk, "the worker", {}),
    };
    const newMembership = () =>
      new Membership(context, {
        list: "[]",
        status: () => ({ identifier: "a", isNamed: false, host: "a", notices: [] }),
        onAssignment,
      });
    const [first, deadline] = [newMembership(), new Deadline("the test")];
    await first.join(deadline);
    return { ...world, first, deadline, newMembership, onAssignment };
  }

  test("removes the znodes of an unanswered join, even if a later attempt was rejected", async () => {
    const { zk, link, paths, deadline, newMembership } = await create();
    const second = newMembership();
    link.loseReplyOf("multi");
    await valueOrError(second.join(deadline));
    await link.heal();
    vi.spyOn(zk, "multi").mockRejectedValueOnce(keeperError("NOAUTH"));
    await valueOrError(second.join(deadline));
    await second.leave();
    expect(await paths("/w/assignments")).toHaveLength(1);
  });

  test("ends with its session, even if its znodes are still there, and leaves no listener", async () => {
    const { zk, other, first, deadline } = await create();
    const listeners = countListeners(zk);
    vi.spyOn(zk, "session", "get").mockReturnValue(other.session);
    await atOnce(first.follow(deadline));
    expect(listeners()).toBe(0);
  });

  test("gives up its assignment at an expiry without waiting for a read", async () => {
    const { zk, first, deadline, link, onAssignment } = await create();
    delayNext(zk, "get");
    void first.follow(deadline);
    link.cut();
    await advance(EXPIRY_MS);
    await link.heal();
    expect(onAssignment).toHaveBeenCalledOnce();
  });
});
