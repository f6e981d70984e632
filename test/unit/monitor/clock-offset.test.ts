import { describe, expect, test, vi } from "vitest";
import { clockDifferences, readClockOffset } from "../../../src/monitor/clock-offset.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";
import { type Script, scriptedMember, serving } from "../../support/monitor/scripted-member.ts";
import { START_MS, virtualTime } from "../../support/monitor/virtual-time.ts";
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

/** A follower that records an event and a sample at each call of `record`, by a clock that the test sets. */
function recordingServer(aheadMs: number) {
  const time = virtualTime();
  const clock = { aheadMs };
  const now = () => Date.now() + clock.aheadMs;
  const events: object[] = [];
  const samples: { time: number; pause_max_ms: number }[] = [];
  const member = scriptedMember(serving("follower", { version: "menagerie" }));
  const command = async (name: string): Promise<string> => {
    const after = Number(name.split("after=")[1]);
    if (name === "timeline") return JSON.stringify({ error: null, events, disks: [], time: now() });
    if (after >= 0)
      return JSON.stringify({ error: null, samples: samples.filter(({ time }) => time > after) });
    return member.command(name);
  };
  const monitor = new MemberMonitor({ ...member, command }, time);
  const secondsOf = (records: readonly { time: number }[]) =>
    records.map(({ time }) => (time - START_MS) / 1000);
  return {
    clock,
    monitor,
    record(kind = "serving", pauseMs = 0) {
      vi.advanceTimersByTime(5000);
      events.push({ id: events.length, time: now(), kind, level: "info", state: "following" });
      samples.push({ time: now(), pause_max_ms: pauseMs });
    },
    async read() {
      monitor.expire();
      await monitor.refresh();
      return { events: secondsOf(monitor.events), samples: secondsOf(monitor.loadSamples(0).samples) };
    },
  };
}

test.each([3_600_000, -3_600_000])(
  "the records of a server whose clock is %d ms ahead get the monitor's times, also across a correction",
  async (aheadMs) => {
    const { clock, monitor, record, read } = recordingServer(aheadMs);
    record();
    await read();
    record();
    expect(await read()).toEqual({ events: [5, 10], samples: [5, 10] });
    expect(monitor.roleChanges.at(-1)).toEqual({ time: START_MS + 10_000, role: "follower" });
    expect(monitor.status.load).toBeDefined();
    clock.aheadMs = 0;
    await read();
    record();
    expect(await read()).toEqual({ events: [5, 10, 15], samples: [5, 10, 15] });
  },
);

test("events from before the correction of a clock do not stay ahead of later ones", async () => {
  const { clock, monitor, record, read } = recordingServer(3_600_000);
  record();
  clock.aheadMs = 0;
  record();
  expect(await read()).toEqual({ events: [10, 10], samples: [10] });
  expect(monitor.events.map(({ isTimeBound }) => isTimeBound)).toEqual([true, undefined]);
});

test("the records are dated again after the monitor's own clock has been set back", async () => {
  const { clock, record, read } = recordingServer(-3_600_000);
  vi.setSystemTime(Date.now() + 3_600_000);
  record();
  await read();
  vi.setSystemTime(Date.now() - 3_600_000);
  clock.aheadMs = 0;
  expect(await read()).toEqual({ events: [5], samples: [5] });
});

test("a pause of the server's previous process is not reported", async () => {
  const { monitor, record, read } = recordingServer(0);
  record("pause", 9000);
  await read();
  record("start", 3);
  await read();
  expect(monitor.status.pauseMs).toBe(3);
});
