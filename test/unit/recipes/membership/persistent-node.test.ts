import { describe, expect, test, vi } from "vitest";
import { AbortedError, DeadlineError } from "../../../../src/client/errors.ts";
import { op } from "../../../../src/client/index.ts";
import { SET_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { MaintainedZnode } from "../../../../src/recipes/membership/maintained-znode.ts";
import {
  PersistentNode,
  type PersistentNodeOptions,
} from "../../../../src/recipes/membership/persistent-node.ts";
import { WantedData } from "../../../../src/recipes/membership/wanted-data.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { Lifecycle, OPEN } from "../../../../src/recipes/shared/lifecycle.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { advance, valueOrError } from "../../../support/recipes/instant-server.ts";
import { atOnce, countListeners, delayNext, observedServer } from "../../../support/recipes/instant-steps.ts";

const LASTING = { mode: "persistent", onClose: "leave" } as const;

async function start() {
  const world = await observedServer();
  const node = (options: PersistentNodeOptions = {}) =>
    new PersistentNode(world.zk, "/n", { ...world.reports, ...options });
  /** Another session takes the path in one step. */
  const usurp = async () => {
    await world.other.multi([op.delete("/n"), op.create("/n", { mode: "ephemeral", data: "foreign" })]);
    await advance();
  };
  const stored = async () => {
    await advance();
    return (await world.other.exists("/n")) && world.text("/n");
  };
  return { ...world, node, usurp, stored };
}

test.each<[PersistentNodeOptions, string, string | null]>([
  [{ mode: "persistent" }, "old", "old"],
  [{ mode: "persistent", data: "old" }, "old", "old"],
  [{ mode: "persistent", onClose: "delete" }, "old", null],
  [{ mode: "persistent", onClose: "delete", data: "" }, "", null],
  [{ mode: "persistent", onForeign: "replace", data: "new" }, "new", null],
  [{ ...LASTING, data: "new" }, "old", "old"],
  [{ onClose: "leave", onForeign: "replace", data: "new" }, "new", null],
])("with %j an existing znode has %j, and %j after the close", async (options, running, closed) => {
  const { other, node, stored } = await start();
  await other.create("/n", { data: "old" });
  const started = await node(options).start();
  expect(await stored()).toBe(running);
  await started.close();
  expect(await stored()).toBe(closed);
});

test.each<[PersistentNodeOptions, PersistentNodeOptions, string]>([
  [{ data: "a" }, {}, "a"],
  [{}, {}, "b"],
  [{ data: "a" }, { mode: "persistent" }, "a"],
  [{ ...LASTING, data: "a" }, { mode: "persistent" }, "b"],
])("beside %j, the close of a later node %j leaves the data %s", async (first, second, expected) => {
  const { node, stored } = await start();
  await node(first).start();
  const later = await node({ ...second, data: "b" }).start();
  expect(await stored()).toBe("b");
  await later.close();
  expect(await stored()).toBe(expected);
});

test("a znode is recreated with its ACL and a copy of the newest node's data", async () => {
  const { other, node, stored } = await start();
  const acl = [{ perms: 19, id: { scheme: "world", id: "anyone" } }];
  await node({ acl, data: "a" }).start();
  const data = Buffer.from("b");
  await (await node({ acl }).start()).setData(data);
  data.fill(0);
  await other.delete("/n");
  expect([await stored(), (await other.getAcl("/n")).acl]).toEqual(["b", acl]);
});

test("a successor that starts during the close keeps its znode, without a warning", async () => {
  const { node, stored, reports } = await start();
  const first = await node({ data: "a" }).start();
  await Promise.all([first.close(), node({ data: "b" }).start()]);
  expect([await stored(), reports.onWarning.mock.calls]).toEqual(["b", []]);
});

test("a znode that was left accepts updates, and the close waits for a pending one", async () => {
  const { zk, node, stored } = await start();
  const left = await node(LASTING).start();
  const set = vi.spyOn(zk, "set");
  const update = left.setData("a");
  // The write is not held for a turn, because the close limits its wait in real time.
  await left.close();
  expect(set).toHaveResolvedTimes(1);
  await Promise.all([update, left.created(), left.setData("b")]);
  expect(await stored()).toBe("b");
});

test("a close that has failed can be repeated", async () => {
  const { other, node, stored } = await start();
  const started = await node({ mode: "persistent" }).start();
  await other.create("/n/child");
  await expect(started.close()).rejects.toMatchObject({ code: "NOTEMPTY" });
  await other.delete("/n/child");
  await started.close();
  expect(await stored()).toBeNull();
});

test("a znode that another session takes later is neither replaced, written nor deleted", async () => {
  const { node, usurp, stored, reports, other } = await start();
  const started = await node({ onForeign: "replace" }).start();
  await usurp();
  await other.set("/n", "foreign");
  expect(await hasSettled(started.setData("own"))).toBe(false);
  await started.close();
  expect([await stored(), reports.onWarning.mock.calls.length]).toEqual(["foreign", 1]);
});

test("an update during an outage does not reach a znode that was taken meanwhile", async () => {
  const { node, usurp, stored, link } = await start();
  const started = await node().start();
  link.cut();
  await usurp();
  void valueOrError(started.setData("own"));
  await link.heal();
  expect(await stored()).toBe("foreign");
});

test("a repeated start replaces only the first znode that it finds", async () => {
  const { zk, other, node, usurp, stored } = await start();
  await other.create("/n");
  const standby = node({ onForeign: "replace", data: "own" });
  const replacements = new HeldCalls();
  beforeCall(zk, "multi", "", replacements.call);
  const first = valueOrError(standby.start({ deadlineMs: 100 }));
  await advance();
  await usurp();
  await replacements.reject(0, keeperError("NONODE"));
  await advance(5000);
  expect([await stored(), await first]).toMatchObject(["foreign", { outcome: "unknown" }]);
  await atOnce(standby.start());
  expect(await stored()).toBe("own");
});

test.each([
  [undefined, "a"],
  ["foreign", "foreign"],
])("a rejected update is undone unless it was overwritten (%s)", async (later, expected) => {
  const { other, node, stored, link } = await start();
  const started = await node({ data: "a" }).start();
  link.loseReplyOf("set");
  void valueOrError(started.setData("b", { deadlineMs: 100 }));
  await advance(100);
  if (later) await other.set("/n", later);
  await link.heal();
  expect(await stored()).toBe(expected);
});

test("an aborted start still takes over from another session", async () => {
  const { other, node, stored } = await start();
  await other.create("/n", { mode: "ephemeral" });
  await expect(node({ data: "own" }).start({ signal: AbortSignal.abort() })).rejects.toThrow(AbortedError);
  await advance();
  await other.delete("/n");
  expect(await stored()).toBe("own");
});

test.each([
  [true, null],
  [false, "own"],
])(
  "an aborted start continues only for a call that still waits (same signal: %s)",
  async (isShared, expected) => {
    const { node, stored, link } = await start();
    const [own, stop] = [node({ data: "own" }), new AbortController()];
    link.cut();
    void valueOrError(own.start({ signal: stop.signal }));
    void valueOrError(own.setData("own", isShared ? { signal: stop.signal } : {}));
    await advance();
    stop.abort();
    await link.heal();
    expect(await stored()).toBe(expected);
  },
);

test.each([
  [false, null],
  [true, "a"],
])("an unanswered create is undone unless its znode was written (%s)", async (isWritten, expected) => {
  const { zk, other, node, stored } = await start();
  vi.spyOn(zk, "createAll").mockImplementationOnce(async () => {
    await other.create("/n", { data: "a" });
    if (isWritten) await other.set("/n", "a");
    throw new DeadlineError("late", "unknown");
  });
  await expect(node({ mode: "persistent", data: "a" }).start()).rejects.toThrow("late");
  expect(await stored()).toBe(expected);
});

test("a rejected create does not claim a twin's znode", async () => {
  const { zk, other, node, stored } = await start();
  vi.spyOn(zk, "createAll").mockImplementationOnce(async () => {
    await other.create("/n", { data: "a" });
    throw new DeadlineError("late", "not-applied");
  });
  await expect(node({ mode: "persistent", data: "a" }).start()).rejects.toThrow("late");
  expect(await stored()).toBe("a");
});

describe("overlapping updates", () => {
  test("keep the later data if the earlier one fails last, and recognise both", async () => {
    const [data, writes] = [new WantedData("initial"), new HeldCalls()];
    for (const text of "ab") void valueOrError(data.update(text, writes.call));
    await writes.resolve(1);
    await writes.reject(0, new DeadlineError("late", "unknown"));
    expect([data.newest, ["initial", "a", "b"].filter(data.recogniser())]).toEqual(["b", ["a", "b"]]);
  });

  test("have an unknown outcome once another write has sent their data", async () => {
    const data = new WantedData("initial");
    const update = data.update("a", async (newest) => {
      data.toSend();
      newest();
      throw new DeadlineError("late", "not-applied");
    });
    await expect(update).rejects.toMatchObject({ outcome: "unknown" });
  });
});

test("a closed node leaves no listener", async () => {
  const { zk, node } = await start();
  const listeners = countListeners(zk);
  await (await node().start()).close();
  expect(listeners()).toBe(0);
});

test.each(["reconnect", "event"])(
  "an update in the moment of the %s spares a znode that was taken",
  async (moment) => {
    const { zk, node, usurp, stored, link } = await start();
    const started = await node().start();
    const update = () => void valueOrError(started.setData("own"));
    if (moment === "event") await zk.exists("/n", { watch: update });
    else {
      link.cut();
      void zk.when("connected").then(update);
    }
    await usurp();
    await link.heal();
    expect(await stored()).toBe("foreign");
  },
);

test("an update that times out after its event is undone, but not over a later write", async () => {
  const { zk, other, node, stored } = await start();
  const started = await node({ data: "a" }).start();
  for (const expected of ["a", "later"]) {
    beforeCall(zk, "set", "", async () => {
      await other.set("/n", "b");
      await nextTurn();
      if (expected === "later") beforeCall(zk, SET_IF_UNCHANGED, "", () => other.set("/n", "later"));
      throw new DeadlineError("late", "unknown");
    });
    await valueOrError(started.setData("b"));
    expect(await stored()).toBe(expected);
  }
});

test("a create does not keep the data of an update that was rejected meanwhile", async () => {
  const { zk, node, stored } = await start();
  const own = node({ ...LASTING, data: "a" });
  const creates = new HeldCalls();
  vi.spyOn(zk, "createAll").mockImplementationOnce((path, options) =>
    creates.call().then(() => zk.create(path, options)),
  );
  void own.start();
  void valueOrError(own.setData("b", { deadlineMs: 100 }));
  await advance(100);
  await creates.resolve(0);
  expect(await stored()).toBe("a");
});

test("a start that has succeeded at its second attempt cannot be repeated", async () => {
  const own = (await start()).node();
  await valueOrError(own.start({ signal: AbortSignal.abort() }));
  await own.start();
  await expect(own.start()).rejects.toThrow("started already");
});

test("a twin of a persistent registration is reported once", async () => {
  const { node, other, reports } = await start();
  await node({ mode: "persistent", data: "own" })[OPEN](new Deadline("the test"));
  for (const data of "ab") {
    await other.set("/n", data);
    await advance();
  }
  expect(reports.onWarning).toHaveBeenCalledOnce();
});

test("an update after a reconnect does not rely on events that are still to come", async () => {
  const { zk, other, node, usurp, stored, link } = await start();
  vi.spyOn(zk, "exists").mockImplementation((path) => other.exists(path));
  const started = await node().start();
  link.cut();
  await usurp();
  await link.heal();
  void valueOrError(started.setData("own"));
  expect(await stored()).toBe("foreign");
});

test("a node replaces its own znode from an earlier session", async () => {
  const { zk, other, node, stored } = await start();
  await node({ onForeign: "replace", data: "own" }).start();
  const session = vi.spyOn(zk, "session", "get").mockReturnValue(other.session);
  beforeCall(zk, "multi", "", () => session.mockRestore());
  await other.set("/n", "old");
  expect(await stored()).toBe("own");
});

test("a call that has ended does not keep a later aborted start going", async () => {
  const { zk, node, stored } = await start();
  const own = node();
  vi.spyOn(zk, "exists").mockRejectedValueOnce(new Error("broken"));
  await Promise.allSettled([own.start(), own.created()]);
  await valueOrError(own.start({ signal: AbortSignal.abort() }));
  expect(await stored()).toBeNull();
});

test.each([
  ["persistent", "own"],
  ["ephemeral", null],
] as const)("a recipe that is failed leaves of its %s znode: %s", async (mode, expected) => {
  const { zk, stored, reports } = await start();
  const lifecycle = new Lifecycle(zk, "the node", reports);
  const znode = new MaintainedZnode(zk, "/n", lifecycle, {
    mode,
    data: "own",
    hasData: true,
    acl: undefined,
    onForeign: "wait",
    onClose: "delete",
  });
  lifecycle.start((deadline) => znode.run(deadline));
  await advance();
  lifecycle.fail(new Error("broken"));
  expect(await stored()).toBe(expected);
});

test("a late update that finds the previous znode gone does not cast doubt on the new one", async () => {
  const { zk, other, node, stored } = await start();
  const [own, writes] = [await node().start(), new HeldCalls()];
  beforeCall(zk, "set", "", writes.call);
  const update = own.setData("a");
  await other.delete("/n");
  await advance();
  const proceed = delayNext(zk, "exists");
  await writes.reject(0, keeperError("NONODE"));
  await atOnce(own.created());
  await proceed();
  await update;
  expect(await stored()).toBe("a");
});

test("a failure after the start leaves the deletion of a persistent znode to close", async () => {
  const { zk, other, node, stored, reports } = await start();
  const persistent = node({ mode: "persistent" });
  await persistent.start();
  await advance();
  vi.spyOn(zk, "exists").mockRejectedValueOnce(new Error("broken"));
  await other.set("/n", "kept");
  expect([await stored(), reports.onError.mock.calls.length]).toEqual(["kept", 1]);
  await persistent.close();
  expect(await other.exists("/n")).toBeNull();
});
