import { expect, it } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { drainClients, needsDrain, REPLIES_MS_MAX } from "../../../../src/server/clients/client-drain.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { ClientConnection } from "../../../../src/transport/client-port/client-connection.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { override } from "../../../support/override.ts";
import { coreConnection, serverParts } from "../../../support/servers/server-parts.ts";
import { FakeSocket } from "../../../support/transport/fake-socket.ts";
import { ENCRYPTION, listenerContext } from "../../../support/transport/transport-parts.ts";

function member(count: number, hasTls = true) {
  const clock = new VirtualClock();
  // One socket serves all, because there are thousands.
  const [socket, listener] = [override(new FakeSocket(), { on() {} }), listenerContext()];
  const clients = Array.from({ length: count }, (_, id) => {
    const client = new ClientConnection(id, socket, "127.0.0.1", listener, hasTls ? ENCRYPTION : undefined);
    return Object.assign(client, {
      isLeaving: false,
      state: coreConnection(),
      release: () => client.destroy(),
    });
  });
  const told: number[] = [];
  const machine = newMachine({
    connections: new Map(clients.map(({ id, state }) => [id, state])),
    graceOf: () => 0,
  });
  const context = serverParts({
    machine: () => machine,
    ensemble: { lacksQuorum: () => false, holdsClients: () => false },
    gateway: {
      size: count,
      connections: () => clients,
      announceStop: (id) => told.push(id!),
      setLeaving: (id: number, isLeaving: boolean) => Object.assign(clients[id]!, { isLeaving }),
    },
  });
  const drain = (timeoutMs = 10_000) =>
    drainClients(context, { clock, timer: clock, log: SILENT_LOG }, timeoutMs);
  const released = () => clients.filter(({ isOpen }) => !isOpen).length;
  return { clock, clients, told, ensemble: context.ensemble!, context, drain, released };
}

it("drains only a member with many clients", () => {
  const members = [member(71), member(72), member(500, false), member(501, false)];
  expect(members.map(({ context }) => needsDrain(context))).toEqual([false, true, false, true]);
  const { config, gateway, machine } = member(1000).context;
  expect(needsDrain({ config, gateway, machine })).toBe(false);
});

it("drains no member with apacheTiming", () => {
  const { context } = member(1000);
  override(context, { config: { ensemble: { hasApacheTiming: true } } });
  expect(needsDrain(context)).toBe(false);
});

it("releases clients at a steady pace, and keeps reading from the others", async () => {
  const { clock, clients, drain, released } = member(1000);
  const drained = drain();
  await clock.advance(1400);
  expect([released(), clients.filter(({ isLeaving }) => isLeaving).length]).toEqual([201, 201]);
  expect(await clock.runUntil(drained)).toBe(6500);
  expect(released()).toBe(929);
});

it("mixes clients that arrived at different times, because their next servers differ", async () => {
  const { clock, clients, drain } = member(1071);
  void drain();
  await clock.advance(700);
  for (const first of [71, 321, 571, 821]) {
    const released = clients.slice(first, first + 250).filter(({ isOpen }) => !isOpen);
    expect(Math.abs(released.length - 25)).toBeLessThanOrEqual(2);
  }
});

it.each([
  [4000, 3000, 4929],
  [0, 0, 0],
])("fits into a shutdown timeout of %i ms", async (timeoutMs, usedMs, count) => {
  const { clock, drain, released } = member(5000);
  expect([await clock.runUntil(drain(timeoutMs)), clock.now().elapsedMs, released()]).toEqual([
    usedMs,
    usedMs,
    count,
  ]);
});

it("releases a client after its replies, and serves it again if they take long", async () => {
  const { clock, clients, drain } = member(1000);
  for (const client of clients) client.state.outstanding = 1;
  void drain();
  await clock.advance(100);
  const [quick, slow] = clients.filter(({ isLeaving }) => isLeaving);
  expect([quick, slow]).toMatchObject(Array(2).fill({ isOpen: true, isLeaving: true }));
  quick!.state.outstanding = 0;
  await clock.advance(REPLIES_MS_MAX);
  expect([quick, slow]).toMatchObject([{ isOpen: false }, { isOpen: true, isLeaving: false }]);
});

it("asks a movable session to leave, instead of closing its connection", async () => {
  const { clock, clients, told, drain } = member(100);
  override(clients[90]!.state, { move: { isMovable: true } });
  await clock.runUntil(drain());
  expect([told, clients[90]]).toMatchObject([[90], { isOpen: true, isLeaving: false }]);
});

it.each([{ queue: { length: 1 } }, { outstanding: 1 }, { inbox: { accepted: 1 } }])(
  "keeps a client whose request waits: %j",
  async (waiting) => {
    const { clock, clients, drain } = member(100);
    override(clients[99]!.state, waiting);
    await clock.runUntil(drain());
    expect(clients.slice(-2).map(({ isOpen }) => isOpen)).toEqual([false, true]);
  },
);

it("spends no time on clients that have left", async () => {
  const { clock, clients, drain } = member(1000);
  const drained = drain();
  for (const client of clients) client.destroy();
  expect(await clock.runUntil(drained)).toBe(10);
});

it.each(["lacksQuorum", "holdsClients"] as const)("ends when the member %s", async (condition) => {
  const { clock, ensemble, drain } = member(1000);
  clock.after(999, () => (ensemble[condition] = () => true));
  expect(await clock.runUntil(drain())).toBe(1000);
});
