import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { ChangeWatch } from "../../../../src/actions/follow/change-watch.ts";
import { followChanges } from "../../../../src/actions/follow/follow-changes.ts";
import { pauseTimer } from "../../../../src/base/real-time.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";

afterEach(() => void vi.restoreAllMocks());

/** Resolves during the first refresh. A burst ends at once, and any other pause only when it is aborted. */
async function start() {
  vi.spyOn(pauseTimer, "start").mockImplementation((end, _ms, signal) =>
    signal!.aborted ? end() : signal!.addEventListener("abort", end),
  );
  const [onEvent, onState, react, onFailure] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()];
  const watch = new ChangeWatch(
    idleClient({ on: onState, watch: async () => ({ on: onEvent }) }),
    "/",
    "persistent",
  );
  vi.spyOn(watch, "endOfBurst").mockResolvedValue();
  const [refreshes, stop] = [new HeldCalls(), new AbortController()];
  onTestFinished(() => stop.abort());
  const refresh = () => {
    watch.reset();
    return refreshes.call().then(() => true);
  };
  const ended = followChanges(watch, { refresh, react, onFailure }, stop.signal);
  await nextTurn();
  const change = () => onEvent.mock.calls[0]![0]({ type: "created", path: "/a" });
  const reconnect = () => onState.mock.calls[0]![1]("connected");
  const finish = (result: string) =>
    result === "fails" ? refreshes.reject(0, new Error("failed")) : refreshes.resolve(0);
  return { refreshes, stop, ended, react, onFailure, change, reconnect, finish };
}

describe.each(["succeeds", "fails"])("a refresh that %s", (result) => {
  test("after a stop causes no reaction, report or pause", async () => {
    const { stop, finish, ended, react, onFailure } = await start();
    stop.abort();
    await finish(result);
    expect([await hasSettled(ended), react.mock.calls, onFailure.mock.calls]).toEqual([true, [], []]);
  });

  test("is repeated at once for a change that arrived during it", async () => {
    const { change, finish, refreshes } = await start();
    change();
    await finish(result);
    expect(refreshes.count).toBe(2);
  });

  test("is followed by a pause, which a change ends", async () => {
    const { change, finish, refreshes } = await start();
    await finish(result);
    expect(refreshes.count).toBe(1);
    change();
    await nextTurn();
    expect(refreshes.count).toBe(2);
  });
});

test("a refresh that spans a reconnection is repeated before the gap event arrives", async () => {
  const { reconnect, refreshes } = await start();
  reconnect();
  await refreshes.resolve(0);
  expect(refreshes.count).toBe(2);
});
