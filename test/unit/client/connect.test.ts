import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Client } from "../../../src/client/client.ts";
import { connectLazily, dialOptions, isClientWarning } from "../../../src/client/connect.ts";
import { parseServerList, withServers } from "../../../src/client/connect-string.ts";
import { parseEnsembleConfig } from "../../../src/client/ensemble-config.ts";
import { Host } from "../../../src/client/host.ts";
import type { ClientState, ConnectOptions } from "../../../src/client/index.ts";
import type { SharedConnection } from "../../../src/client/shared-connection.ts";
import { SrvFollower } from "../../../src/client/srv-follower.ts";
import { statWith } from "../../support/clients/replies.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { hasSettled, nextTurn } from "../../support/held-calls.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** A client that never dials, and whose states the test sets. */
function idleClient(options: ConnectOptions) {
  vi.spyOn(Host.prototype, "step").mockReturnValue();
  const warn = vi.fn();
  const zk = connectLazily("unused.invalid", { ...options, log: { debug() {}, info() {}, warn } });
  const enter = (state: ClientState) => {
    (zk.connectionKey as SharedConnection).states.changed(state);
    return nextTurn();
  };
  return { zk, warn, enter };
}

test.each([
  ["newSession", [true]],
  ["end", []],
] as const)(
  "with afterExpiry %s, the warnings after 15 s of an outage with an expiry are %j",
  async (afterExpiry, warnings) => {
    const { warn, enter } = idleClient({ afterExpiry, connectDeadlineMs: 600_000 });
    for (const state of ["connected", "suspended", "expired"] as const) await enter(state);
    vi.advanceTimersByTime(14_999);
    expect(warn).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(warn.mock.calls.map(([fields]) => isClientWarning(fields))).toEqual(warnings);
  },
);

test("a deadline beyond the range of a timer does not pass at once", async () => {
  const wait = idleClient({}).zk.when("connected", { deadlineMs: 2 ** 32 });
  vi.advanceTimersByTime(1000);
  expect(await hasSettled(wait)).toBe(false);
});

test.each([
  [undefined, 3],
  [{}, 4],
])("with tls %j, each connection takes port %d from the ensemble", async (tls, port) => {
  const config = vi.spyOn(Client.prototype, "config");
  const { zk, enter } = idleClient({ tls, serverList: "followsEnsemble" });
  const update = vi.spyOn(zk, "updateServerList");
  for (const host of ["a", "b.invalid"]) {
    config.mockResolvedValue(parseEnsembleConfig(`server.1=${host}:1:2;3;4\nversion=${host}`, statWith()));
    await enter("connected");
    expect(update).toHaveBeenLastCalledWith([{ host, port }]);
  }
});

test("lists of servers skip blank entries, and are merged regardless of case", () => {
  expect(withServers(parseServerList([" ", "A:65535"]), parseServerList("a:65535,a:1"))).toEqual([
    { host: "A", port: 65_535 },
    { host: "a", port: 1 },
  ]);
});

test.each(["1:2:3:4:5:6:7:8", "0:0:0:0:0:ffff:192.0.2.1", "::1"])(
  "%s is an address without a port",
  (host) => {
    expect(parseServerList(host)).toEqual([{ host, port: 2181 }]);
  },
);

test("clients with the same TLS loader share their last good contents", async () => {
  const tls = { load: () => ({ ca: "new", key: undefined }) };
  expect(dialOptions(tls)).toBe(dialOptions(tls));
  expect(dialOptions(tls)).toEqual({ load: expect.any(Function) });
  expect(await dialOptions(tls).load!()).toStrictEqual({ ca: "new" });
});

test.each([
  [50, 50],
  [5000, 1000],
])("with srvRefreshMs %d, a disconnected client looks again after %d ms", async (refreshMs, delayMs) => {
  const { timer, timers, log } = new ManualPorts();
  new SrvFollower(
    idleClient({}).zk,
    { name: "zk", refreshMs, timer, log, lookup: async () => [] },
    () => false,
  );
  await nextTurn();
  expect([...timers.values()]).toEqual([delayMs]);
});
