import { expect, onTestFinished, test, vi } from "vitest";
import { asOneOperation } from "../../../../src/actions/operation.ts";
import { MARKER_CHECKS, MARKER_INTERVAL_MS } from "../../../../src/protocol/operation-marker.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";

test.each([
  ["connected", true],
  ["suspended", false],
] as const)("an operation of a %s client waits for its end marker: %s", async (state, waits) => {
  const markers = new HeldCalls();
  const ended = asOneOperation(
    idleClient({ state, async get() {}, multi: markers.call }),
    "/a",
    async () => "written",
  );
  await nextTurn();
  await markers.resolve(0);
  expect(await hasSettled(ended)).toBe(!waits);
  await markers.reject(1, new Error("lost"));
  expect(await ended).toBe("written");
});

test("a long operation has one beginning, progress markers and one end", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const sizes: number[] = [];
  const client = idleClient({
    state: "connected",
    get() {},
    multi: async ({ length }) => sizes.push(length),
  });
  await asOneOperation(client, "/", async () => void vi.advanceTimersByTime(2 * MARKER_INTERVAL_MS));
  const { begin, progress, end } = MARKER_CHECKS;
  expect(sizes).toEqual([begin, progress, progress, end]);
});
