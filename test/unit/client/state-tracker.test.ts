import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { ClosedError } from "../../../src/client/index.ts";
import { StateTracker } from "../../../src/client/state-tracker.ts";
import { hasSettled } from "../../support/held-calls.ts";
import { ManualTimer } from "../../support/manual-timer.ts";

test.each([
  ["connected", "connected"],
  ["suspended", "suspended"],
  ["closed", "ClosedError"],
  ["expired", "ClosedError"],
  ["authFailed", "ClosedError"],
  ["abort", "AbortError"],
] as const)(
  "%s before or during a wait gives %s, and leaves no timer or listener",
  async (event, expected) => {
    for (const isEarly of [true, false]) {
      const [timer, stop] = [new ManualTimer(), new AbortController()];
      const states = new StateTracker(timer, () => new ClosedError("ended"));
      const act = () => (event === "abort" ? stop.abort() : states.changed(event));
      if (isEarly) act();
      const wait = states.when(["connected", "suspended"], { signal: stop.signal, deadlineMs: 5 });
      if (!isEarly) act();
      expect(await hasSettled(wait)).toBe(true);
      expect(await wait.catch(({ name }) => name)).toBe(expected);
      expect([timer.count, getEventListeners(stop.signal, "abort")]).toEqual([0, []]);
    }
  },
);

test("a wait outlasts an expiry that does not end the client, and sees a state that passes at once", async () => {
  const states = new StateTracker(new ManualTimer(), () => undefined);
  const wait = states.when("connected");
  for (const state of ["expired", "connected", "suspended"] as const) states.changed(state);
  expect(await hasSettled(wait)).toBe(true);
  expect(await wait).toBe("connected");
});
