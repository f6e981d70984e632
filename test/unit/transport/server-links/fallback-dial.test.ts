import { expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { type Connect, dialWithFallback } from "../../../../src/transport/server-links/fallback-dial.ts";

// Each number is the duration of one attempt, which fails if it is negative.
test.each([
  ["a name that connects", 10, [1], "name at 10"],
  ["a stale name", -5000, [1], "fallback at 251"],
  ["a stale name whose address is unreachable", -10, [1], "fallback at 11"],
  ["a fallback that does not listen yet", -5000, [-1, -1, 1], "fallback at 751"],
  ["a slow name with a wrong fallback", 1100, [-5000], "name at 1100"],
  ["a failure with a silent fallback", -10, [-5000], "name failed at 260"],
  ["two failures", -10, [-1], "name failed at 11"],
  ["a failure without a fallback", -10, [], "name failed at 10"],
  ["a refusal", -10, [1], "name failed at 10"],
  ["a refusal while the fallback is dialled", -300, [100], "name failed at 300"],
])("%s", async (title, nameMs, fallbackMs: number[], expected) => {
  const clock = new VirtualClock();
  const beganMs = clock.now().elapsedMs;
  const results: string[] = [];
  const record = (text: string) => results.push(`${text} at ${clock.now().elapsedMs - beganMs}`);
  const connect: Connect<string> = (host, connected, failed) => {
    const ms = host === "name" ? nameMs : fallbackMs.shift()!;
    return clock.after(Math.abs(ms), () =>
      ms > 0 ? connected(host) : failed(`${host} failed`, title.includes("refusal")),
    );
  };
  const address = fallbackMs.length > 0 ? "address" : undefined;
  dialWithFallback(
    { to: { host: "name", port: 1 }, timeoutMs: 5000, fallbackAddress: () => address },
    { connect, timer: clock },
    (_socket, isFallback) => record(isFallback ? "fallback" : "name"),
    record,
  );
  await clock.advance(20_000);
  expect(results).toEqual([expected]);
});
