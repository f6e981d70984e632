import { describe, expect, test, vi } from "vitest";
import { clockDifferences, readClockOffset } from "../../../src/monitor/clock-offset.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";
import { type Script, scriptedMember, serving } from "../../support/monitor/scripted-member.ts";
import { virtualTime } from "../../support/monitor/virtual-time.ts";
import { WRONG_CLOCKS } from "../../support/wrong-clocks.ts";

const SRVR = "Zookeeper version: 3.9.4-menagerie\nMode: follower\n";

/** The facts of a member that reads its clock `beforeMs` after a query is sent, and `afterMs` before the response arrives. */
async function factsOf(name: string, aheadMs: number, beforeMs = 0, afterMs = 0) {
  const word = async (sent: string): Promise<string> => {
    if (sent !== "admn") return sent === "srvr" ? SRVR : "";
    vi.advanceTimersByTime(beforeMs);
    const timeMs = Date.now() + aheadMs;
    vi.advanceTimersByTime(afterMs);
    return JSON.stringify({ timeMs });
  };
  const monitor = new MemberMonitor({ ...scriptedMember({}, name), word }, virtualTime());
  await monitor.refresh();
  expect(monitor.facts.clockOffset).toBeDefined();
  return monitor.facts;
}

test("neither a delay in one direction nor the reader's own clock makes equal clocks differ", async () => {
  const servers = [
    await factsOf("a", 1e9, 60_000, 0),
    await factsOf("b", 1e9, 0, 60_000),
    await factsOf("c", 1e9),
  ];
  expect(clockDifferences(servers)).toEqual([]);
});

test("any two clocks are compared, and five seconds are tolerated", async () => {
  const [a, b] = [await factsOf("a", 0), await factsOf("b", 2500)];
  expect(clockDifferences([a, b, await factsOf("c", -2500)])).toEqual([]);
  expect(clockDifferences([a, b, await factsOf("c", -2501)])).toEqual([
    "The clock of c is 5 s behind that of b.",
  ]);
});

test.each([
  ["Apache", { srvr: "Zookeeper version: 3.9.4-abc\nMode: leader\n" }, ["srvr"]],
  ["a server that reports no time", { srvr: SRVR, admn: '{"state":"off"}' }, ["srvr", "admn"]],
  ["an unreachable server", {}, ["srvr"]],
])("%s has no offset", async (_name, script: Script, queries) => {
  const member = scriptedMember(script);
  expect([await readClockOffset(member), member.queries]).toEqual([undefined, queries]);
});

describe.each(WRONG_CLOCKS)("after the clock of a monitor and its server was %s", (_name, offsetFrom) => {
  test("the monitor shows new samples, and no old slow disk or role", async () => {
    const time = virtualTime();
    vi.setSystemTime(Date.parse("2030-01-01T00:00:00Z"));
    const offsetMs = offsetFrom(Date.now());
    const events: object[] = [];
    const samples: { time: number }[] = [];
    const member = scriptedMember(serving("leader", { version: "menagerie" }));
    const command = async (name: string): Promise<string> => {
      const after = Number(name.split("after=")[1]);
      if (name === "timeline") return JSON.stringify({ error: null, events, disks: [], time: Date.now() });
      if (after >= 0)
        return JSON.stringify({ error: null, samples: samples.filter((each) => each.time > after) });
      return member.command(name);
    };
    const monitor = new MemberMonitor({ ...member, command }, time);
    const read = (stepMs: number): Promise<void> => {
      vi.setSystemTime(Date.now() + stepMs);
      samples.splice(0, samples.length, { time: Date.now() });
      monitor.expire();
      return monitor.refresh();
    };
    await read(0);
    const wrongMs = Date.now() + offsetMs;
    events.push(
      { id: 1, time: wrongMs, kind: "slow_disk", text: "slow" },
      { id: 2, time: wrongMs, kind: "election" },
    );
    await read(offsetMs);
    expect(monitor.facts.slowSync).toBe("slow");
    await read(5000 - offsetMs);
    await read(5000);
    expect(monitor.facts.slowSync).toBeUndefined();
    expect(monitor.status.load?.time).toBe(Date.now());
    expect(monitor.roleChanges.toSorted((a, b) => a.time - b.time).at(-1)?.role).toBe("leader");
  });
});
