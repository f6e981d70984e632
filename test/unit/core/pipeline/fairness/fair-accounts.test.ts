// The accounts behind `clientLimits`, at their exact thresholds. client-limits.test.ts has them in a server.
import { describe, expect, it } from "vitest";
import { Allowance } from "../../../../../src/core/pipeline/fairness/allowance.ts";
import { LIMIT_RULES_MAX, parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { newConnection } from "../../../../support/core/pipeline-parts.ts";

describe("an allowance", () => {
  const allowanceOf = (limits: string) => new Allowance(parseLimitRules(`address * ${limits}`)[0]!, 0);
  const connection = () => newConnection(1, { sessionTimeoutMs: 60_000 });

  describe.each(["requests", "bytes"] as const)("of 100 %s", (rate) => {
    function start() {
      const allowance = allowanceOf(`${rate}=100`);
      const own = connection();
      const spend = (amount: number, nowMs = 0) =>
        allowance.spend(own, rate === "requests" ? amount : 0, rate === "bytes" ? amount : 0, nowMs);
      const waitsAt = (nowMs: number, who = own) => allowance.exhaustedRate(who, nowMs);
      return { allowance, spend, waitsAt };
    }

    it("is exhausted once less than one is left", () => {
      const { spend, waitsAt } = start();
      spend(99);
      expect(waitsAt(0)).toBeUndefined();
      spend(1);
      expect([waitsAt(0), waitsAt(9), waitsAt(11)]).toEqual([rate, rate, undefined]);
    });

    it("saves up one second at most, and can then be forgotten", () => {
      const { allowance, spend, waitsAt } = start();
      spend(100, 5000);
      expect([waitsAt(5000), waitsAt(4000), allowance.isUnused]).toEqual([rate, rate, false]);
      allowance.refill(6000);
      expect(allowance.isUnused).toBe(true);
    });

    it("shares a debt of one second, and leaves the rest to the connection that has caused it", () => {
      const { spend, waitsAt } = start();
      spend(300);
      spend(200);
      expect([waitsAt(1000, connection()), waitsAt(1020, connection())]).toEqual([rate, undefined]);
      expect([waitsAt(3999), waitsAt(4000)]).toEqual([rate, undefined]);
    });

    it("delays nobody beyond a sixth of the session's timeout", () => {
      const { spend, waitsAt } = start();
      spend(1_000_000);
      expect([waitsAt(9999), waitsAt(10_000)]).toEqual([rate, undefined]);
    });
  });
});

it("the most rules that are allowed can be parsed", () => {
  expect(parseLimitRules("identity * bytes=1;".repeat(LIMIT_RULES_MAX))).toHaveLength(LIMIT_RULES_MAX);
});

it("a rule for an ip identity points to the scope for addresses, and its error quotes only its start", () => {
  expect(() => parseLimitRules(`identity ip:${"1".repeat(900)} bytes=1`)).toThrow(
    /^.{200,220} names an address/,
  );
});
