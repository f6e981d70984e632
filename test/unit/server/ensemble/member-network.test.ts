import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import type { Network } from "../../../../src/base/ports.ts";
import { parseMembershipText } from "../../../../src/core/quorum/membership-text.ts";
import { encodeAck } from "../../../../src/core/zab/packets.ts";
import type { PeerReady } from "../../../../src/core/zab/peer-io.ts";
import { encodeElectionFrame, encodeInitialMessage } from "../../../../src/protocol/election-wire.ts";
import { MemberNetwork } from "../../../../src/server/ensemble/member-network.ts";
import type { QuorumSecurity } from "../../../../src/server/ensemble/security/quorum-security.ts";
import { FakeNetLink } from "../../../support/core/fake-net-link.ts";
import { PLAIN_RULES } from "../../../support/core/membership.ts";
import { range, zx } from "../../../support/data/storage.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import type { Overrides } from "../../../support/override.ts";
import { memberContext, newStorageManager, peerReady } from "../../../support/servers/server-parts.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";

const VOTE = Buffer.alloc(40, 1);
const viewWith = (first: string, own = "h2:1:2") => ({
  committed: parseMembershipText(`server.1=${first}\nserver.2=${own}\nserver.3=h3:1:2`, PLAIN_RULES),
  lastSeen: null,
});

/** Server 2 of three, on a network without sockets. */
async function member(settings = {}, view = viewWith("h1:1:2"), verifiesServerName = true) {
  const [clock, log, step] = [new VirtualClock(), new RecordedLog(), vi.fn()];
  const listening = new Map<string, Parameters<Network["listen"]>[1]>();
  const [cancel, refreshName] = [vi.fn(), vi.fn()];
  const dial = vi.fn<Network["dial"]>(() => cancel);
  const listen: Network["listen"] = async ({ host, port }, accepted) => {
    listening.set(`${host}:${port}`, accepted);
    return { port, close: async () => void listening.delete(`${host}:${port}`) };
  };
  const wires = { dial, listen, refreshName };
  const security = {
    learnerNetwork: () => wires,
    electionNetwork: () => wires,
    setView: vi.fn(),
    close: vi.fn(),
  } satisfies Overrides<QuorumSecurity>;
  const base = virtualConfig({ dataDir: "/data", clientPort: "0", tickTime: "2000" });
  const ensemble = {
    ...base.ensemble,
    membership: view.committed,
    electionConnectTimeoutMs: 700,
    electionReadTimeoutMs: 900,
    observerMasterPort: 9,
    ...settings,
  };
  const network = new MemberNetwork(
    memberContext({
      config: { files: { serverId: 2 }, ensemble, tls: { quorum: { verifiesServerName } } },
      ports: { clock, timer: clock, log, network: wires },
      start: { view, security },
      storage: { storageFactory: { fieldBytesMax: 1000 } },
      step,
    }),
    newStorageManager(),
  );
  await network.open();
  return {
    network,
    clock,
    log,
    step,
    dial,
    cancel,
    refreshName,
    security,
    bound: () => nextTurn().then(() => [...listening.keys()].sort()),
    perform: (ready: Partial<PeerReady>) => network.perform(peerReady(ready)),
    accept(sid?: number) {
      const link = new FakeNetLink();
      link.handler = listening.get("h2:2")!(link);
      if (sid !== undefined)
        link.handler.received(encodeInitialMessage(sid, [{ host: `h${sid}`, port: 2 }], 1));
      return link;
    },
    answer() {
      const link = new FakeNetLink();
      link.handler = dial.mock.lastCall![1](link);
      return link;
    },
  };
}

test("the ports follow the role and each reconfig", async () => {
  const { network, perform, bound } = await member();
  perform({ listen: { quorum: true, observerMaster: false } });
  expect(await bound()).toEqual(["h2:1", "h2:2"]);
  network.setView(viewWith("h1:1:2", "new:3:4"));
  expect(await bound()).toEqual(["new:3", "new:4"]);
  perform({ listen: { quorum: false, observerMaster: true } });
  expect(await bound()).toEqual(["new:4", "new:9"]);
});

test.each([
  ["h1", "h1"],
  ["0.0.0.0", "127.0.0.1"],
])("a peer that began as %s and has a wildcard now is dialed at %s", async (initial, host) => {
  const view = viewWith(`${initial}:1:2`);
  const { network, perform, dial, security } = await member({ hasTcpKeepAlive: true }, view);
  const { committed } = viewWith("0.0.0.0:1:2");
  network.setView({ committed, lastSeen: committed });
  perform({
    notify: [{ to: 1, payload: VOTE }],
    dial: [{ link: -1, host: "0.0.0.0", port: 1, timeoutMs: 5 }],
  });
  expect(dial.mock.calls.map(([options]) => options)).toMatchObject([
    { to: { host, port: 2 }, timeoutMs: 700, hasTcpKeepAlive: true },
    { to: { host, port: 1 }, timeoutMs: 5, hasTcpKeepAlive: true },
  ]);
  expect(security.setView).toHaveBeenCalledWith({ committed: view.committed, lastSeen: view.committed });
});

test("a close leaves no port, dial, link, timer or credential", async () => {
  const { network, perform, bound, cancel, clock, security, accept } = await member();
  perform({
    listen: { quorum: true, observerMaster: true },
    notify: [{ to: 1, payload: VOTE }],
    dial: [{ link: -1, host: "h1", port: 1, timeoutMs: 5 }],
  });
  const links = [accept(), accept(3)];
  await network.close();
  expect([await bound(), clock.nextDeadlineMs, links.every(({ isClosed }) => isClosed)]).toEqual([
    [],
    Infinity,
    true,
  ]);
  expect(cancel).toHaveBeenCalledTimes(2);
  expect(security.close).toHaveBeenCalledOnce();
});

test.each([
  [{}, false],
  [{ hasTls: true }, true],
  [{ sasl: { learnerRequires: true } }, true],
])(
  "with %j, a new link outlasts unanswered votes and a request to dial back: %s",
  async (settings, lasts) => {
    const { network, answer, accept, clock } = await member(settings);
    network.notify(1, VOTE);
    const link = answer();
    for (let vote = 0; vote < 6; vote++) network.notify(1, VOTE);
    accept(1);
    expect(link.isClosed).toBe(!lasts);
    await network.close();
    expect(clock.nextDeadlineMs).toBe(Infinity);
  },
);

test("a peer that connects has its name looked up, its votes copied, and its link ended on request", async () => {
  const { accept, refreshName, step, perform } = await member();
  const link = accept(3);
  expect(refreshName).toHaveBeenCalledWith("h3");
  const frame = encodeElectionFrame(VOTE);
  link.handler.received(frame);
  frame.fill(0);
  expect(step.mock.calls).toEqual([[{ kind: "notification", from: 3, payload: VOTE }]]);
  perform({ endElectionLinks: [{ peer: 3, reason: "invalid" }] });
  expect(link.isClosed).toBe(true);
});

test("a silent connection is reported, but not a probe that closes", async () => {
  const { accept, clock, log } = await member();
  accept();
  accept().handler.closed("reset");
  await clock.advance(900);
  expect(log.messages("warn")).toEqual([expect.stringContaining("within 900 ms")]);
});

test("at the limit of servers outside the configuration, they and the members can still reconnect", async () => {
  const { accept } = await member();
  for (const sid of range(101, 164)) accept(sid);
  expect([165, 101, 3].map((sid) => accept(sid).isClosed)).toEqual([true, false, false]);
});

test("links to a leader neither count among the learners' nor give way to them", async () => {
  const { network, perform, answer } = await member();
  const leaders = [-1, -2].map((link) => {
    perform({ dial: [{ link, host: "h1", port: 1, timeoutMs: 5 }] });
    return answer();
  });
  perform({ closeLinks: [-1] });
  const learners = range(0, 1024).map(() => new FakeNetLink());
  for (const link of learners) network.links.accept(link);
  expect([leaders[1], learners[0], learners[1]].map((link) => link!.isClosed)).toEqual([false, true, false]);
});

test("packets behind the one that closes a link are dropped", async () => {
  const { network, perform, step } = await member();
  const handler = network.links.accept(new FakeNetLink());
  step.mockClear().mockImplementation(() => perform({ closeLinks: [1] }));
  handler.received(Buffer.concat([encodeAck(zx(1)), encodeAck(zx(2))]));
  expect(step).toHaveBeenCalledOnce();
});

const { sasl } = virtualConfig({ dataDir: "/data", clientPort: "0" }).ensemble;

test.each([
  ["h3", "TLS", "10.0.0.7", { hasTls: true }, true],
  ["h3", "SASL", "10.0.0.7", { sasl: { ...sasl, learnerRequires: true } }, true],
  ["h3", "TLS without names", undefined, { hasTls: true }, false],
  ["h3", "plain TCP", undefined, {}, true],
  ["foreign", "TLS", undefined, { hasTls: true }, true],
])(
  "a server 3 that announces the name %s over %s makes %s the fallback of h3",
  async (host, _, fallback, settings, verifiesServerName) => {
    const { accept, perform, dial } = await member(settings, undefined, verifiesServerName);
    accept().handler.received(encodeInitialMessage(3, [{ host, port: 2 }], 1));
    perform({ dial: [{ link: -1, host: "h3", port: 1, timeoutMs: 5 }] });
    expect(dial.mock.lastCall![0].fallbackAddress?.()).toBe(fallback);
  },
);
