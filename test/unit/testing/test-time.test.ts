import { describe, expect, it } from "vitest";
import { durationMs } from "../../../src/testing/duration.ts";
import { TestTime } from "../../../src/testing/test-time.ts";

const NEVER_MS = 1e9;

/** A clock whose base is frozen, so that only `advance` moves it. */
function standing(): TestTime {
  return new TestTime({ now: () => ({ elapsedMs: 1000, wallMs: 5000 }) });
}

describe("the clock of a test server", () => {
  it("advances both clocks", () => {
    const time = standing();
    time.advance(250);
    expect(time.now()).toEqual({ elapsedMs: 1250, wallMs: 5250 });
  });

  it("fires a due timer without waiting for the system, unless a callback is pending", () => {
    const time = standing();
    const calls: string[] = [];
    time.after(0, () => calls.push("due"));
    time.completeMillisecond();
    time.after(0, () => calls.push("too early"));
    time.soon(() => {});
    time.completeMillisecond();
    expect(calls).toEqual(["due"]);
  });

  it("runs due callbacks once each, in the order in which they were due", () => {
    const time = standing();
    const calls: string[] = [];
    const cancels = [
      time.after(NEVER_MS + 20, () => calls.push("b")),
      time.after(NEVER_MS + 10, () => calls.push("a")),
      time.after(NEVER_MS + 30, () => calls.push("c")),
    ];
    time.advance(NEVER_MS + 20);
    expect(calls).toEqual(["a", "b"]);
    time.advance(10);
    time.advance(NEVER_MS);
    expect(calls).toEqual(["a", "b", "c"]);
    for (const cancel of cancels) cancel();
  });

  it("does not run a cancelled callback, even one that another callback cancelled at the same instant", () => {
    const time = standing();
    const calls: string[] = [];
    let cancelSecond = (): void => {};
    time.after(NEVER_MS, () => {
      calls.push("first");
      cancelSecond();
    });
    cancelSecond = time.after(NEVER_MS + 1, () => calls.push("second"));
    time.advance(NEVER_MS + 1);
    expect(calls).toEqual(["first"]);
  });

  it("is not idle while a callback is due within the current millisecond, which it completes on request", () => {
    const time = standing();
    const calls: string[] = [];
    time.after(0.25, () => calls.push("part"));
    const cancel = time.after(1.5, () => calls.push("later"));
    expect(time.isIdle).toBe(false);
    const before = time.now().elapsedMs;
    time.completeMillisecond();
    expect(calls).toEqual(["part"]);
    expect(time.now().elapsedMs).toBe(before + 1);
    cancel();
    expect(time.isIdle).toBe(true);
    time.completeMillisecond();
    expect(time.now().elapsedMs).toBe(before + 1);
  });

  it("also fires timers as real time passes", async () => {
    const time = new TestTime({ now: () => ({ elapsedMs: performance.now(), wallMs: Date.now() }) });
    await new Promise<void>((resolve) => time.after(1, resolve));
    expect(time.isIdle).toBe(true);
  });

  it("does not advance while this process is suspended", () => {
    let realMs = 1000;
    const time = new TestTime({ now: () => ({ elapsedMs: realMs, wallMs: 4000 + realMs }) });
    const calls: number[] = [];
    const cancel = time.after(NEVER_MS, () => {});
    time.after(100, () => calls.push(time.now().elapsedMs));
    realMs += 60;
    expect(time.now().elapsedMs).toBe(1060);
    // The callback that is due in 40 ms does not get to run for a minute.
    realMs += 60_000;
    expect(time.now()).toEqual({ elapsedMs: 1150, wallMs: 5150 });
    realMs += 60_000;
    expect(time.now()).toEqual({ elapsedMs: 1150, wallMs: 5150 });
    time.advance(0);
    expect(calls).toEqual([1150]);
    // While nothing is due, time passes.
    realMs += 60_000;
    expect(time.now()).toEqual({ elapsedMs: 61_150, wallMs: 65_150 });
    time.advance(10);
    expect(time.now().elapsedMs).toBe(61_160);
    cancel();
  });

  it("adds exactly what is advanced to both clocks while real time is not followed", () => {
    const real = { elapsedMs: 1000, wallMs: 5000 };
    const time = new TestTime({ now: () => ({ ...real }) });
    time.followRealTime(false);
    // The two clocks of the system begin their milliseconds at different moments.
    real.elapsedMs += 70;
    real.wallMs += 69;
    time.advance(50);
    expect(time.now()).toEqual({ elapsedMs: 1050, wallMs: 5050 });
    time.followRealTime(true);
    expect(time.now()).toEqual({ elapsedMs: 1050, wallMs: 5050 });
    real.elapsedMs += 10;
    real.wallMs += 10;
    expect(time.now()).toEqual({ elapsedMs: 1060, wallMs: 5060 });
  });

  it("limits how far it advances past a due callback, if configured to", () => {
    let realMs = 1000;
    const time = new TestTime({ now: () => ({ elapsedMs: realMs, wallMs: realMs }) }, 5);
    const cancel = time.after(100, () => {});
    realMs += 140;
    expect(time.now().elapsedMs).toBe(1105);
    cancel();
  });

  it("keeps advancing while it is stopped, however much is due", () => {
    let realMs = 1000;
    const time = new TestTime({ now: () => ({ elapsedMs: realMs, wallMs: realMs }) });
    const calls: number[] = [];
    time.after(100, () => calls.push(time.now().elapsedMs));
    time.stop();
    realMs += 60_000;
    time.go();
    expect(calls).toEqual([61_000]);
  });

  it("runs no callback early when the clock lags behind the system's timers", async () => {
    const time = new TestTime({ now: () => ({ elapsedMs: performance.now() / 10, wallMs: 0 }) });
    const began = time.now().elapsedMs;
    await new Promise<void>((resolve) => time.after(4, resolve));
    expect(time.now().elapsedMs - began).toBeGreaterThanOrEqual(3);
  });

  it("defers all callbacks while it is stopped, and then runs them in order", async () => {
    const time = standing();
    const calls: string[] = [];
    time.stop();
    time.after(NEVER_MS, () => calls.push("later"));
    time.soon(() => calls.push("soon"));
    await time.turn();
    await time.turn();
    time.advance(NEVER_MS);
    expect(calls).toEqual([]);
    time.go();
    expect(calls).toEqual(["soon", "later"]);
    time.go();
    expect(calls).toEqual(["soon", "later"]);
  });

  it("is idle when no callback is due", async () => {
    const time = standing();
    const cancel = time.after(NEVER_MS, () => {});
    expect(time.isIdle).toBe(true);
    time.soon(() => {});
    expect(time.isIdle).toBe(false);
    await time.turn();
    expect(time.isIdle).toBe(true);
    cancel();
  });
});

describe("durations", () => {
  it.each([
    [1500, 1500],
    ["250ms", 250],
    ["30s", 30_000],
    ["5m", 300_000],
    ["1.5h", 5_400_000],
    ["2d", 172_800_000],
  ] as const)("%s is %d ms", (duration, ms) => {
    expect(durationMs(duration, "advanceClock")).toBe(ms);
  });

  it.each(["30", "s", "-1s", "1 s 2", "", "1y", -1, Number.NaN, Number.POSITIVE_INFINITY])(
    "%s is not a duration",
    (duration) => {
      expect(() => durationMs(duration as "1s", "advanceClock")).toThrow(
        /^advanceClock: duration must be milliseconds, or a number with ms/,
      );
    },
  );
});
