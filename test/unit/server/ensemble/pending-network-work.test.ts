// A reconfig, a timeout or a stop arrives during a bind, a dial, a handshake or a lookup. No socket is real.

import { describe, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { NetLink, NetLinkHandler, Network } from "../../../../src/base/ports.ts";
import { ClientPort } from "../../../../src/server/clients/client-port.ts";
import { AddressRace, type AddressRaceOptions } from "../../../../src/server/ensemble/address-race.ts";
import { NAME_REFRESH_MS, NameRefresh } from "../../../../src/server/ensemble/name-refresh.ts";
import { PortListener, type PortListenerOptions } from "../../../../src/server/ensemble/port-listener.ts";
import { GuardedNetwork } from "../../../../src/server/ensemble/security/guarded-network.ts";
import { PrincipalHosts } from "../../../../src/server/ensemble/security/principal-hosts.ts";
import { RejectionLog } from "../../../../src/server/ensemble/security/rejection-log.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { FakeNetLink } from "../../../support/core/fake-net-link.ts";
import { range } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import { newNetwork, newPorts, serverParts } from "../../../support/servers/server-parts.ts";

const at = (port: number) => ({ host: "127.0.0.1", port });

const listenerOptions = (options: Partial<PortListenerOptions>): PortListenerOptions => ({
  ...newPorts(),
  what: "elections",
  quietTries: 0,
  accepted: vi.fn(),
  ...options,
});

const raceOptions = (options: Partial<AddressRaceOptions>): AddressRaceOptions => ({
  ...newPorts(),
  connectTimeoutMs: 5000,
  hasTcpKeepAlive: false,
  opened: vi.fn(),
  failed() {},
  lost() {},
  ...options,
});

function heldListeners() {
  const [binds, closes] = [new HeldCalls(), new HeldCalls()];
  const listen = ({ port }: { port: number }) =>
    binds.call().then(() => ({ ...at(port), close: closes.call, stop: closes.call }));
  return { binds, closes, listen };
}

function heldDials() {
  const dials: { open: Parameters<Network["dial"]>[1]; fail(reason: string): void; cancel(): void }[] = [];
  const dial: Network["dial"] = (_options, open, fail) => {
    const cancel = vi.fn();
    dials.push({ open, fail, cancel });
    return cancel;
  };
  return { dials, dial };
}

describe("PortListener", () => {
  async function binding() {
    const { binds, closes, listen } = heldListeners();
    const timer = new VirtualClock();
    const listener = new PortListener(listenerOptions({ network: newNetwork({ listen }), timer }));
    const listening = listener.listen([at(1)]);
    await nextTurn();
    return { listener, listening, binds, closes, timer };
  }

  test.each([0, 1])("closes a port that is bound after the close began (failures: %i)", async (failures) => {
    const { listener, binds, closes, timer } = await binding();
    if (failures > 0) await binds.reject(0, new Error("in use"));
    await timer.advance(1000);
    const closed = listener.close();
    await nextTurn();
    await binds.resolve(failures);
    expect([await hasSettled(closed), closes.count]).toEqual([false, 1]);
    await closes.resolve(0);
    expect(await hasSettled(closed)).toBe(true);
  });

  test("leaves no waiting caller and no retry if a bind fails after the close", async () => {
    const { listener, listening, binds, timer } = await binding();
    void listener.close();
    await binds.reject(0, new Error("in use"));
    expect([await hasSettled(listening), timer.nextDeadlineMs]).toEqual([true, Infinity]);
  });

  test("binds a port again only when an earlier call has closed it", async () => {
    const { listener, binds, closes } = await binding();
    await binds.resolve(0);
    await listener.listen([]);
    await hasSettled(listener.listen([at(1)]));
    expect(binds.count).toBe(1);
    await closes.resolve(0);
    expect(binds.count).toBe(2);
  });
});

describe("ClientPort", () => {
  async function movingTwice() {
    const { binds, closes, listen } = heldListeners();
    const port = new ClientPort(serverParts({ ports: { listen } }), true);
    void port.open(at(1));
    await binds.resolve(0);
    port.move(at(2));
    port.move(at(3));
    await nextTurn();
    return { port, binds, closes };
  }

  test("moves in order, and closes each listener before it opens the next", async () => {
    const { port, binds, closes } = await movingTwice();
    for (const move of [1, 2]) {
      expect([closes.count, binds.count]).toEqual([move, move]);
      await closes.resolve(move - 1);
      await binds.resolve(move);
    }
    expect(port.bound?.port).toBe(3);
  });

  test("stops the listener of a pending move, and drops the next move", async () => {
    const { port, binds, closes } = await movingTwice();
    await closes.resolve(0);
    const stopped = port.stop();
    await binds.resolve(1);
    expect(await hasSettled(stopped)).toBe(false);
    await closes.resolve(1);
    expect([await hasSettled(stopped), binds.count]).toEqual([true, 2]);
  });
});

describe("AddressRace", () => {
  /** The first two addresses are being dialed. */
  async function racing(...ports: number[]) {
    const { dials, dial } = heldDials();
    const [timer, lost] = [new VirtualClock(), vi.fn()];
    const race = new AddressRace(raceOptions({ network: newNetwork({ dial }), timer, lost }));
    race.run(ports.map(at));
    await timer.advance(250);
    return { race, dials, timer, lost };
  }

  test("gives up the pending and the waiting addresses when one connects", async () => {
    const { dials, timer } = await racing(1, 2, 3);
    dials[1]!.open(new FakeNetLink());
    await timer.advance(1000);
    expect(dials).toHaveLength(2);
    expect(dials[0]!.cancel).toHaveBeenCalled();
    expect(dials[1]!.cancel).not.toHaveBeenCalled();
  });

  test("repeats no pending dial, and is lost only when the last has failed", async () => {
    const { race, dials, lost } = await racing(1, 2);
    race.run([at(1), at(2)]);
    expect(dials).toHaveLength(2);
    dials[1]!.fail("refused");
    expect(lost).not.toHaveBeenCalled();
    dials[0]!.fail("refused");
    expect(lost).toHaveBeenCalledOnce();
  });
});

describe.each(["dialed", "accepted"])("a pending handshake of a link that was %s", (side) => {
  async function begin() {
    const [timer, handshakes, closed] = [new VirtualClock(), new HeldCalls(), vi.fn()];
    const link = override(new FakeNetLink(), { destroy: vi.fn() });
    let held!: NetLinkHandler;
    const connect = (_at: unknown, open: (link: NetLink) => NetLinkHandler) => {
      held = open(link);
      return side === "dialed" ? () => {} : { close() {} };
    };
    const network = new GuardedNetwork({
      network: newNetwork({ dial: connect, listen: connect }),
      timer,
      timeoutMs: 1000,
      rejections: new RejectionLog(SILENT_LOG, new VirtualClock()),
      admit: handshakes.call,
      introduce: handshakes.call,
    });
    const serve = vi.fn(() => ({ received() {}, closed }));
    const stop =
      side === "dialed"
        ? network.dial({ timeoutMs: 1000, to: at(1) }, serve, () => {})
        : (await network.listen(at(1), serve)).close;
    return { timer, handshakes, link, held, serve, closed, stop };
  }

  test.each(["stop", "timeout"])("cannot succeed after a %s", async (end) => {
    const { timer, handshakes, link, serve, stop } = await begin();
    await (end === "stop" ? stop() : timer.advance(1000));
    await handshakes.resolve(0);
    expect(link.destroy).toHaveBeenCalled();
    expect(serve).not.toHaveBeenCalled();
  });

  test("does not hide the end of the link", async () => {
    const { handshakes, held, closed } = await begin();
    held.closed("reset");
    await handshakes.resolve(0);
    expect(closed.mock.calls).toEqual([["reset"]]);
  });
});

test("NameRefresh has one lookup for each host, and neither a lookup nor a timer after its stop", async () => {
  const [timer, lookups] = [new VirtualClock(), new HeldCalls()];
  const refresh = new NameRefresh({
    network: { refreshName: lookups.call },
    timer,
    log: SILENT_LOG,
    hosts: () => ["a"],
  });
  refresh.run();
  refresh.run();
  await timer.advance(3 * NAME_REFRESH_MS);
  await lookups.resolve(0);
  refresh.stop();
  refresh.run();
  expect([lookups.count, timer.nextDeadlineMs]).toEqual([1, Infinity]);
});

test("PrincipalHosts lets a second handshake wait for the lookup of the first", async () => {
  const lookups = new HeldCalls();
  const hosts = new PrincipalHosts(() => lookups.call().then(() => "canonical"));
  void hosts.refresh(["alias"]);
  const name = hosts.refresh(["alias"]).then(() => hosts.nameOf("alias"));
  expect([await hasSettled(name), lookups.count]).toEqual([false, 1]);
  await lookups.resolve(0);
  expect(await name).toBe("canonical");
});

test("a further notification does not shorten the head start of an address", () => {
  const { dials, dial } = heldDials();
  const race = new AddressRace(raceOptions({ network: newNetwork({ dial }) }));
  for (let run = 0; run < 2; run++) race.run([at(1), at(2)]);
  expect(dials).toHaveLength(1);
});

test("a port is not given up while the last try of one address is pending", async () => {
  const { binds, listen } = heldListeners();
  const [timer, failed] = [new VirtualClock(), vi.fn()];
  const listener = new PortListener(
    listenerOptions({ network: newNetwork({ listen }), timer, giveUp: { tries: 2, failed } }),
  );
  await hasSettled(listener.listen([at(1), at(2)]));
  for (const bind of [0, 1]) await binds.reject(bind, new Error("in use"));
  await timer.advance(1000);
  await binds.reject(2, new Error("in use"));
  await binds.resolve(3);
  expect([listener.ports, failed.mock.calls]).toEqual([[2], []]);
});

test("a failed handshake sends its last packet, and frees its place", async () => {
  const [listen, handshakes] = [vi.fn(), new HeldCalls()];
  await new GuardedNetwork({
    introduce: vi.fn(),
    network: newNetwork({ listen }),
    timer: new VirtualClock(),
    timeoutMs: 1000,
    rejections: new RejectionLog(SILENT_LOG, new VirtualClock()),
    admit: handshakes.call,
  }).listen(at(1), vi.fn());
  const links = range(0, 257).map(() => new FakeNetLink());
  listen.mock.lastCall![1](links[0]);
  await handshakes.reject(0, new Error("rejected"));
  for (const link of links.slice(1)) listen.mock.lastCall![1](link);
  expect(links.slice(0, 3)).toMatchObject([
    { isClosed: true, isDestroyed: false },
    { isDestroyed: true },
    { isClosed: false },
  ]);
});
