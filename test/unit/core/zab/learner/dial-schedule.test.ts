import { expect, test } from "vitest";
import { LeaderDial } from "../../../../../src/core/zab/learner/leader-dial.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { loneContext } from "../../../../support/zab/lone-learner.ts";

function dialling(setup: Parameters<typeof loneContext>[0]) {
  const parts = loneContext(setup);
  const dial = new LeaderDial(parts.context, 3);
  dial.start();
  function next() {
    parts.advance(dial.nextDeadline - parts.context.nowMs);
    dial.tick();
  }
  return { ...parts, dial, next, limitMs: 10 * parts.context.tickMs };
}
const OBSERVER = { sid: 4, observerMasterPort: 2191 };

test("silent masters and the leader share one time limit", () => {
  const { dial, take, next, limitMs, context } = dialling({ ensemble: OBSERVER });
  next();
  next();
  expect(take()).toMatchObject({
    dial: [
      { port: 2191, timeoutMs: limitMs / 4 },
      { host: "s3", timeoutMs: limitMs / 2 },
    ],
    closeLinks: [-1, -2],
  });
  expect([context.nowMs, dial.failure]).toEqual([limitMs, "cannot connect to leader 3: no answer"]);
});

test("every master and the leader get five tries", () => {
  const { dial, take, advance } = dialling({ ensemble: { ...OBSERVER, connectRetryDelayMs: 1 } });
  const tries: Record<string, number> = {};
  for (let ms = 0; ms < 40; ms++) {
    for (const { link, host } of take().dial) {
      tries[host] = (tries[host] ?? 0) + 1;
      dial.failed(link, "refused");
    }
    advance(1);
    dial.tick();
  }
  expect(tries).toEqual({ s1: 5, s2: 5, s3: 5 });
});

test("retries get the remaining time, and a slow address outlasts one that refuses", () => {
  const base = membershipOf(3);
  const servers = base.servers.map((each) => ({
    ...each,
    addresses: [{ ...each.addresses[0]!, host: "slow" }, ...each.addresses],
  }));
  const { dial, take, next, limitMs, context } = dialling({
    view: { committed: { ...base, servers }, lastSeen: null },
  });
  for (let tries = 0; tries < 9; tries++) {
    if (tries > 0) next();
    const { link, timeoutMs } = take().dial.at(-1)!;
    expect(timeoutMs).toBe(limitMs - context.nowMs);
    dial.failed(link, "refused");
  }
  expect([dial.failure, dial.opened(-2), dial.opened(-1)]).toEqual([undefined, false, true]);
});

test("other observers are no masters", () => {
  const { take, limitMs } = dialling({
    ensemble: OBSERVER,
    view: { committed: membershipOf(3, 5), lastSeen: null },
  });
  expect(take().dial).toMatchObject([{ host: expect.stringMatching(/s[12]/), timeoutMs: limitMs / 4 }]);
});
