import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { sleep } from "../../../src/base/real-time.ts";

test.each([true, false])(
  "a signal ends a sleep (aborted before it: %s), and keeps no listener",
  async (isBefore) => {
    const controller = new AbortController();
    if (isBefore) controller.abort();
    const sleeping = sleep(3_600_000, controller.signal);
    controller.abort();
    await sleeping;
    expect(getEventListeners(controller.signal, "abort")).toEqual([]);
  },
);
