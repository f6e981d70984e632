import { describe, expect, test, vi } from "vitest";
import { ANSWER_TIMEOUT_MS, partitionPaths } from "../../../../src/recipes/partitions/layout.ts";
import { Planner } from "../../../../src/recipes/partitions/planner.ts";
import { PlannerElection } from "../../../../src/recipes/partitions/planner-election.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { Lifecycle } from "../../../../src/recipes/shared/lifecycle.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { advance, valueOrError } from "../../../support/recipes/instant-server.ts";
import { atOnce, observedServer } from "../../../support/recipes/instant-steps.ts";

async function start() {
  const world = await observedServer();
  const context = {
    client: world.zk,
    paths: partitionPaths("/w"),
    lifecycle: new Lifecycle(world.zk, "the worker", world.reports),
  };
  const stop = new AbortController();
  const stand = async (data = "rival") =>
    (await world.other.createAll("/w/planner/latch-", { mode: "ephemeral-sequential", data })).path;
  return {
    ...world,
    context,
    stand,
    stop,
    deadline: new Deadline("the test", { signal: stop.signal }),
    election: new PlannerElection(context, "me"),
  };
}

describe("a probe of the planner", () => {
  test.each(["before", "during"])("says nothing if an outage begins %s it", async (when) => {
    const { election, stand, link } = await start();
    await stand();
    if (when === "before") link.cut();
    await advance();
    const probed = election.replaceSilentPlanners();
    await advance();
    if (when === "during") link.cut();
    expect(await atOnce(probed)).toBe(false);
  });

  test("does not take another worker's probe for an answer, and spares later candidates", async () => {
    const { zk, election, stand, paths, text } = await start();
    await stand("");
    const set = vi.spyOn(zk, "set");
    beforeCall(zk, "multi", "", () => stand("later"));
    const probed = election.replaceSilentPlanners();
    await advance(ANSWER_TIMEOUT_MS);
    expect([
      await atOnce(probed),
      set.mock.calls,
      await Promise.all((await paths("/w/planner")).map(text)),
    ]).toEqual([true, [], ["later"]]);
  });

  test("accepts an answer in the last moment", async () => {
    const { zk, other, election, stand, paths } = await start();
    const path = await stand();
    beforeCall(zk, "multi", "", () => other.set(path, "alive"));
    const probed = election.replaceSilentPlanners();
    await advance(ANSWER_TIMEOUT_MS);
    expect([await probed, await paths("/w/planner")]).toEqual([true, [path]]);
  });
});

test("a lost term ends only after its plan", async () => {
  const { election, deadline, other } = await start();
  const [place, plans] = [await election.win(deadline), new HeldCalls()];
  const served = election.serve(place, plans.call, deadline);
  await other.delete(place.path);
  expect(await hasSettled(served)).toBe(false);
  await plans.resolve(0);
  await atOnce(served);
});

describe("a planner", () => {
  /** The older worker has nothing, so it is offered a partition. It does not answer. */
  async function offering() {
    const world = await start();
    const { zk, other, context, election, deadline, text } = world;
    const report = (id: string, answered: number) =>
      other.set(
        `/w/workers/list/${id}`,
        JSON.stringify({ identifier: "twin", isNamed: true, host: "", answered, notices: [] }),
      );
    await other.createAll("/w/workers/list", { data: '["a","b"]' });
    for (const [id, partitions] of Object.entries({ old: [], young: ["a", "b"] })) {
      await other.createAll(`/w/assignments/${id}`, {
        data: JSON.stringify({ partitions, probe: 1, notices: [] }),
      });
      await other.create(`/w/workers/list/${id}`);
    }
    for (const id of ["young", "old"]) await report(id, 1);
    const [onNotice, multi] = [vi.fn(), vi.spyOn(zk, "multi")];
    const ended = valueOrError(new Planner(context, await election.win(deadline), onNotice).run(deadline));
    await advance();
    return {
      ...world,
      report,
      onNotice,
      multi,
      ended,
      offered: async () => JSON.parse(await text("/w/assignments/old")).partitions,
    };
  }

  test("takes before it gives, and orders the workers by their joins", async () => {
    const { multi, onNotice } = await offering();
    expect(multi.mock.calls.map(([ops]) => ops[1]!.path)).toEqual([
      "/w/assignments/young",
      "/w/assignments/old",
    ]);
    expect(onNotice.mock.calls).toMatchObject([["young", { problem: "same-identifier" }]]);
  });

  test.each(["outage", "slow request"])(
    "gives a probe its full time again after its own %s",
    async (cause) => {
      const { zk, link, offered } = await offering();
      if (cause === "outage") {
        await advance(1500);
        link.cut();
        await link.heal();
      } else {
        const syncs = new HeldCalls();
        vi.spyOn(zk, "sync").mockImplementationOnce(syncs.call);
        await advance(3000);
        await syncs.resolve(0);
      }
      expect(await offered()).toEqual(["b"]);
      await advance(ANSWER_TIMEOUT_MS);
      expect(await offered()).toEqual([]);
    },
  );

  test("stops reading at the end of its term", async () => {
    const { zk, stop, ended, report } = await offering();
    stop.abort();
    await ended;
    const get = vi.spyOn(zk, "get");
    await report("old", 2);
    await advance();
    expect(get).not.toHaveBeenCalled();
  });
});
