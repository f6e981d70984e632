import { expect, test, vi } from "vitest";
import { NOT_SERVING } from "../../../../src/admin/not-serving.ts";
import { EnsembleMonitor } from "../../../../src/monitor/ensemble-monitor.ts";
import { MemberMonitor } from "../../../../src/monitor/member-monitor.ts";
import {
  readConnections,
  readEphemerals,
  readWatchers,
} from "../../../../src/monitor/sessions/read-sessions.ts";
import { InventoryReader } from "../../../../src/monitor/sessions/session-inventory.ts";
import { type Script, scriptedMember, serving } from "../../../support/monitor/scripted-member.ts";
import { START_MS, virtualTime } from "../../../support/monitor/virtual-time.ts";

async function readerOf(...scripts: Script[]) {
  const time = virtualTime();
  const members = scripts.map((script, at) => scriptedMember(script, `zk${at}`));
  return new InventoryReader(
    new EnsembleMonitor({ members: async () => members }, time),
    () => new Set(),
    time,
  );
}

const listing = (...connections: object[]) => ({ connections: { connections, secure_connections: [] } });

test("rates cover the time since the previous list, and idle times that since the last request", async () => {
  const row = { session_id: 1, established: START_MS - 500, last_cxid: 0, packets_received: 1 };
  const reader = await readerOf({ ...serving(), ...listing(row) });
  for (const [change, connectedMs, idleMs, requestsPerS] of [
    [{}, 500, 500, null],
    [{ last_cxid: 8, packets_received: 9 }, 2500, 0, 4],
    [{ packets_received: 10 }, 4500, 2000, 0],
    [{}, 6500, 4000, 0],
    [{ last_cxid: -1, packets_received: 0, established: START_MS + 9000 }, 0, 0, null],
  ] as const) {
    Object.assign(row, change);
    expect((await reader.connections()).connections.get("0x1")).toMatchObject({
      connectedMs,
      idleMs,
      requestsPerS,
    });
    vi.advanceTimersByTime(2000);
  }
});

test("an idle time is a lower bound unless the last request was seen to happen", async () => {
  const row = { session_id: 1, established: START_MS - 60_000, last_cxid: 5, packets_received: 9 };
  const reader = await readerOf({ ...serving(), ...listing(row) });
  for (const [seconds, cxid, idleMs, isIdleBound] of [
    [0, 5, 0, true],
    [3, 5, 3000, true],
    [3, 6, 0, undefined],
    [600, 6, 600_000, undefined],
    [600, 7, 0, true],
  ] as const) {
    vi.advanceTimersByTime(1000 * seconds);
    row.last_cxid = cxid;
    const connection = (await reader.connections()).connections.get("0x1")!;
    expect([connection.idleMs, connection.isIdleBound]).toEqual([idleMs, isIdleBound]);
  }
});

test("the age of a connection does not depend on its server's clock", async () => {
  const serverMs = START_MS + 3_600_000;
  const reader = await readerOf({
    ...serving("leader", { version: "menagerie" }),
    ...listing({ session_id: 1, established: serverMs - 7000, last_cxid: 0 }),
    timeline: { events: [], disks: [], time: serverMs },
    load_samples: { samples: [] },
  });
  expect((await reader.connections()).connections.get("0x1")).toMatchObject({
    connectedMs: 7000,
    idleMs: 7000,
  });
});

test("servers that list nothing get one note, which names --admin", async () => {
  const srvr = "Zookeeper version: 3.9.4\nZxid: 0x5\nMode: follower\n";
  expect((await (await readerOf({ srvr }, { srvr }, { srvr })).inventory()).notes).toEqual([
    "The connections, ephemerals and watches of zk0, zk1 and zk2 are not listed: use --admin with the ports of the AdminServers, or add cons, dump and wchc to 4lw.commands.whitelist.",
  ]);
});

test.each([
  [0, true],
  [1, false],
])(
  "with %d followers in sync, an unreachable one is known to have no clients: %s",
  async (synced, coversServing) => {
    const reader = await readerOf(
      { ...serving("leader", { quorum_size: 2, synced_followers: synced }), ...listing() },
      {},
    );
    expect(await reader.connections()).toMatchObject({ isListed: true, coversServing });
  },
);

test("an ensemble without a quorum is not mistaken for one without sessions", async () => {
  expect(await (await readerOf({ srvr: NOT_SERVING }, {})).inventory()).toMatchObject({
    isListed: false,
    isComplete: false,
    ephemerals: undefined,
    notes: [
      "The connections of zk0 are not listed: it is not serving clients.",
      "The connections of zk1 are not listed: it is unreachable.",
      expect.stringContaining("They may still exist"),
    ],
  });
});

test("four-letter words are parsed with IPv6 addresses and Windows line ends", async () => {
  const monitor = new MemberMonitor(
    scriptedMember({
      cons: " /[::1]:5[1](queued=1,recved=2,sent=3,sid=0xa,est=4,to=5,lcxid=0x10)\r\n /[::1]:6[0](queued=0,recved=1,sent=0)\r\n",
      dump: "\t0xc\r\n0xa:\r\n\t/a b \r\n\t/c\r\n0xb:\r\n\t/d\r\n",
    }),
  );
  expect(await readConnections(monitor)).toEqual([
    {
      session_id: "0xa",
      remote_socket_address: "[::1]:5",
      established: 4,
      session_timeout: 5,
      last_cxid: 16,
      packets_received: 2,
      outstanding_requests: 1,
    },
  ]);
  expect(Object.fromEntries((await readEphemerals(monitor))!)).toEqual({
    "0xa": ["/a b ", "/c"],
    "0xb": ["/d"],
  });
});

test("the path of a query for watchers is escaped", async () => {
  const member = scriptedMember({});
  await readWatchers(new MemberMonitor(member), "/a&b+c#");
  expect(member.queries).toEqual(["watch_summary?path=%2Fa%26b%2Bc%23"]);
});
