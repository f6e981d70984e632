import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { onAbort } from "../../../src/base/on-abort.ts";

test("after any five subscriptions and cancellations, one listener calls exactly the remaining callbacks", () => {
  for (let sequence = 0; sequence < 3 ** 5; sequence++) {
    const controller = new AbortController();
    const cancels: (() => void)[] = [];
    const called: number[] = [];
    const remaining = new Set<number>();
    for (const step of sequence.toString(3).padStart(5, "0")) {
      const id = step === "2" ? cancels.length : Number(step);
      if (step === "2") {
        cancels.push(onAbort(controller.signal, () => called.push(id)));
        remaining.add(id);
      } else {
        cancels[id]?.();
        remaining.delete(id);
      }
    }
    expect(getEventListeners(controller.signal, "abort")).toHaveLength(Math.min(1, remaining.size));
    controller.abort();
    expect(called).toEqual([...remaining]);
  }
});

test("a callback that an earlier one cancels is not called", () => {
  const controller = new AbortController();
  const called: string[] = [];
  onAbort(controller.signal, () => cancel());
  const cancel = onAbort(controller.signal, () => called.push("cancelled"));
  onAbort(controller.signal, () => called.push("kept"));
  controller.abort();
  expect(called).toEqual(["kept"]);
});
