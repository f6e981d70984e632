import { afterEach, expect, test, vi } from "vitest";
import { performance } from "../../../../src/base/real-time.ts";
import { EnsembleMonitor } from "../../../../src/monitor/ensemble-monitor.ts";
import type { MemberStatus, Overview } from "../../../../src/monitor/types.ts";
import { clientNames } from "../../../../src/tools/top/client-names.ts";
import { createSampler } from "../../../../src/tools/top/sampler.ts";
import { actionWorld, LOST } from "../../../support/clients/action-world.ts";
import { scriptedMonitor, serverReport } from "../../../support/monitor/scripted-member.ts";

const world = actionWorld();
afterEach(() => void vi.restoreAllMocks());

const overviewOf = (time: number, members: MemberStatus[] = []): Overview => ({
  time,
  members,
  findings: [],
  gaps: [],
  events: [],
  roles: [],
});

test("a rate compares a connection with its previous sample on the same server", async () => {
  let rows: Record<string, number>[] = [];
  const monitors = [0, 1].map((at) =>
    scriptedMonitor({}, `zk${at}`, {
      member: {
        async command(name: string) {
          if (name !== "connections") throw LOST;
          const connections = Object.entries(rows[at]!).map(([address, count]) => ({
            remote_socket_address: address,
            packets_received: count,
            session_id: "1",
          }));
          return JSON.stringify({ connections, secure_connections: [], error: null });
        },
      },
    }),
  );
  vi.spyOn(EnsembleMonitor.prototype, "monitors").mockResolvedValue(monitors);
  const overview = vi.spyOn(EnsembleMonitor.prototype, "overview");
  const sample = createSampler(async () => []);
  const ratesAt = async (time: number, ...counts: typeof rows) => {
    rows = counts;
    overview.mockResolvedValue(overviewOf(time));
    return (await sample()).clients.map(({ perSecond }) => perSecond);
  };
  expect(await ratesAt(1000, { a: 10, b: 50 }, { a: 100 })).toEqual([undefined, undefined, undefined]);
  expect(await ratesAt(3000, { a: 30, b: 50 }, { a: 160 })).toEqual([10, 0, 30]);
  expect(await ratesAt(4000, { a: 35 }, { a: 1, b: 60 })).toEqual([5, undefined, undefined]);
});

test("a name whose ephemeral returns is checked again", async () => {
  const path = `${await world.plant("/brokers", "/brokers/ids", "/brokers/ids/2")}/brokers/ids/2`;
  const other = path.replace(/2$/, "3");
  await world.zk.create(other);
  const either = vi.fn();
  const monitor = scriptedMonitor({}, "zk1", {
    status: { zxid: "0x1", numbers: {} },
    member: { address: world.server.connectString },
    either,
  });
  const read = clientNames(async () => [monitor], {});
  const named = async (...paths: string[]) => {
    either.mockResolvedValue(new Map(paths.map((each) => [each, [each]])));
    // The clock jumps only for the cache, because the sessions must not expire.
    const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 60_000);
    const names = read();
    clock.mockRestore();
    return [...(await names).keys()];
  };
  expect(await named(path, other)).toEqual([path, other]);
  await world.protect(path, "c");
  expect(await named(other)).toEqual([other]);
  expect(await named(path, other)).toEqual([other]);
});

test("only a server that serves is reported for not listing its clients", async () => {
  const members = [
    serverReport({ name: "down", role: "unreachable" }),
    serverReport({ name: "up", zxid: "0x0" }),
  ];
  const monitors = members.map(({ name }) => scriptedMonitor({}, name));
  vi.spyOn(EnsembleMonitor.prototype, "monitors").mockResolvedValue(monitors);
  vi.spyOn(EnsembleMonitor.prototype, "overview").mockResolvedValue(overviewOf(0, members));
  expect((await createSampler(async () => [])()).unlisted).toEqual(["up"]);
});
