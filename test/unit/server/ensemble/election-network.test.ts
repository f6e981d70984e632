import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { NetLink } from "../../../../src/base/ports.ts";
import { encodeAbstention } from "../../../../src/core/election/notification.ts";
import type { Membership } from "../../../../src/core/quorum/membership.ts";
import { parseMembershipText } from "../../../../src/core/quorum/membership-text.ts";
import { encodeElectionFrame, encodeInitialMessage } from "../../../../src/protocol/election-wire.ts";
import {
  ElectionNetwork,
  type ElectionNetworkOptions,
} from "../../../../src/server/ensemble/election-network.ts";
import { membershipOf, PLAIN_RULES } from "../../../support/core/membership.ts";
import { observedNetwork } from "../../../support/core/observed-network.ts";

const THREE = membershipOf([1, 2, 3]);

let clock: VirtualClock;
let wires: ReturnType<typeof observedNetwork>;
let servers: ElectionNetwork[];
/** `to<from: text`, in order of arrival. */
let arrived: string[];
let lines: string[];
let failures: string[];
/** `sid: peer`. */
let unreachable: string[];

beforeEach(() => {
  clock = new VirtualClock();
  wires = observedNetwork(clock);
  [servers, arrived, lines, failures, unreachable] = [[], [], [], [], []];
});

afterEach(async () => {
  await Promise.all(servers.map((server) => server.close()));
  await clock.advance(10);
  expect(wires.links.size).toBe(0);
  expect([...wires.listening]).toEqual([]);
});

async function server(
  sid: number,
  committed: Membership = THREE,
  over: Partial<ElectionNetworkOptions> = {},
): Promise<ElectionNetwork> {
  const note = (level: string) => (_: object, message: string) =>
    void lines.push(`${sid} ${level}: ${message}`);
  const made = new ElectionNetwork({
    sid,
    network: wires.at(`h${sid}`),
    timer: clock,
    log: {
      debug: note("debug"),
      info: note("info"),
      warn: note("warn"),
      error: note("error"),
      fatal: note("fatal"),
    },
    connectTimeoutMs: 5000,
    readTimeoutMs: 10_000,
    bindRetries: 3,
    listensOnAllAddresses: false,
    sendsV2: false,
    hasTcpKeepAlive: false,
    received: (from, payload) => void arrived.push(`${sid}<${from}: ${Buffer.from(payload)}`),
    unreachable: (peer) => void unreachable.push(`${sid}: ${peer}`),
    failed: (error) => void failures.push(error.message),
    ...over,
  });
  servers.push(made);
  made.setView({ committed, lastSeen: null });
  await clock.runUntil(made.listen());
  return made;
}

const text = (value: string) => Buffer.from(value);
const ms = (duration: number) => clock.advance(duration);

/** Dials with a raw link instead of an ElectionNetwork. Replies are added to `arrived`. */
async function dial(
  where: string,
  ...writes: Uint8Array[]
): Promise<{ link: NetLink; isClosed: () => boolean }> {
  const [host = "", port] = where.split(":");
  let isClosed = false;
  let made: NetLink | undefined;
  wires.at("elsewhere").dial(
    { to: { host, port: Number(port) }, timeoutMs: 5 },
    (link) => {
      made = link;
      for (const bytes of writes) link.write(bytes);
      return {
        received: (bytes) => void arrived.push(`test: ${Buffer.from(bytes).subarray(4)}`),
        closed: () => {
          isClosed = true;
        },
      };
    },
    () => {},
  );
  await ms(5);
  return { link: made!, isClosed: () => isClosed };
}

describe("a notification", () => {
  it("to a smaller id is sent on a dialed link, and replies return on it", async () => {
    const one = await server(1);
    const three = await server(3);
    three.send(1, text("hello"));
    await ms(5);
    one.send(3, text("yes"));
    await ms(5);
    expect(arrived).toEqual(["1<3: hello", "3<1: yes"]);
    expect([wires.dials, wires.links.size]).toEqual([["h1:3888"], 2]);
  });

  it("to a larger id makes that server dial back, with no link left over (C1)", async () => {
    const one = await server(1);
    await server(3);
    one.send(3, text("hello"));
    await ms(10);
    expect(arrived).toEqual(["3<1: hello"]);
    expect([wires.dials, wires.links.size]).toEqual([["h3:3888", "h1:3888"], 2]);
  });

  it("that has no effect is sent to a smaller id that requests a link twice and stays silent on it", async () => {
    await server(1);
    await server(3);
    const requestLink = async (): Promise<void> => {
      await dial("h3:3888", encodeInitialMessage(1, [{ host: "h1", port: 3888 }], 1));
      await ms(10);
    };
    await requestLink();
    expect(arrived).toEqual([]);
    await requestLink();
    expect(arrived).toEqual([`1<3: ${Buffer.from(encodeAbstention(3))}`]);
  });

  it("keeps a link with a handshake when a link request crosses it, unless it stays silent", async () => {
    const one = await server(1);
    await server(3, THREE, { hasHandshake: true });
    const requestLink = () =>
      dial("h3:3888", encodeInitialMessage(1, [{ host: "h1", port: 3888 }], 1)).then(() => ms(10));
    const dialsBack = () => wires.dials.filter((to) => to === "h1:3888").length;
    await requestLink();
    await requestLink();
    expect(dialsBack()).toBe(1);
    await ms(1000);
    expect(dialsBack()).toBe(2);
    await requestLink();
    one.send(3, text("vote"));
    await ms(2000);
    expect([dialsBack(), arrived.at(-1)]).toEqual([2, "3<1: vote"]);
  });

  it("L6: between all servers at once leaves one link per pair, and no server dials again (C3)", async () => {
    const all = [await server(1), await server(2), await server(3)];
    for (const from of [1, 2, 3]) for (const to of [1, 2, 3]) all[from - 1]!.send(to, text(`from ${from}`));
    await ms(50);
    expect(wires.links.size).toBe(6);
    const expected = [1, 2, 3].flatMap((to) =>
      [1, 2, 3].filter((from) => from !== to).map((from) => `${to}<${from}: from ${from}`),
    );
    expect([...new Set(arrived)].sort()).toEqual(expected);
    expect(all.map(({ linkedPeers }) => [...linkedPeers].sort())).toEqual([
      [2, 3],
      [1, 3],
      [1, 2],
    ]);
  });

  it("waits for its link, and a newer one replaces it", async () => {
    const three = await server(3);
    three.send(1, text("old"));
    await ms(5);
    three.send(1, text("new"));
    await ms(5);
    await server(1);
    three.send(1, text("newest"));
    await ms(5);
    expect(arrived).toEqual(["1<3: newest"]);
    expect(lines).toEqual([
      "3 warn: cannot connect to the election port of server 1: h1:3888 refuses connections",
    ]);
  });

  it("is resent on a new link, until it is outdated", async () => {
    const one = await server(1);
    const three = await server(3);
    three.send(1, text("vote"));
    await ms(5);
    const again = encodeInitialMessage(1, [{ host: "h1", port: 3888 }], 1);
    await dial("h3:3888", again);
    await ms(5);
    expect(arrived).toEqual(["1<3: vote", "1<3: vote"]);
    three.forget();
    await dial("h3:3888", again);
    await ms(5);
    expect(arrived).toHaveLength(2);
    expect(one.linkedPeers).toEqual([3]);
  });

  it("to a dead peer is reported as undeliverable, even if it was already in flight", async () => {
    const one = await server(1);
    const three = await server(3);
    three.send(1, text("hello"));
    await ms(5);
    three.send(1, text("again"));
    await clock.runUntil(one.close());
    await ms(10);
    expect(unreachable).toEqual(["3: 1"]);
    expect(wires.dials).toEqual(["h1:3888", "h1:3888"]);
  });

  it("is sent on a new link after several got no reply, because the old link may have failed silently", async () => {
    const three = await server(3);
    const one = await server(1);
    for (const word of ["a", "b", "c", "d", "e"]) {
      three.send(1, text(word));
      await ms(5);
    }
    expect(wires.dials).toEqual(["h1:3888", "h1:3888"]);
    expect(arrived).toEqual(["a", "b", "c", "d", "e"].map((word) => `1<3: ${word}`));
    one.send(3, text("answer"));
    await ms(5);
    for (const word of ["f", "g", "h"]) {
      three.send(1, text(word));
      await ms(5);
    }
    expect(wires.dials).toHaveLength(2);
  });

  it("to a peer with several addresses is undeliverable when none responds", async () => {
    const three = await server(3, membershipOf([1, 2, 3]), {});
    three.send(2, text("hello"));
    await ms(10);
    expect(unreachable).toEqual(["3: 2"]);
    three.forget();
  });

  it("to a peer that does not read buffers only one notification", async () => {
    const three = await server(3);
    await server(1);
    three.send(1, text("a"));
    await ms(5);
    const link = [...wires.links].find(({ remote }) => remote === "h1:3888")!;
    const buffered = vi.spyOn(link, "bufferedBytes", "get").mockReturnValue(1_000_000);
    const waiting: (() => void)[] = [];
    vi.spyOn(link, "whenDrained").mockImplementation((callback) => void waiting.push(callback));
    const drain = () => {
      buffered.mockReturnValue(0);
      return waiting.splice(0).map((callback) => callback()).length;
    };
    for (let i = 0; i < 1000; i++) three.send(1, text(`b${i}`));
    await ms(5);
    expect(arrived).toEqual(["1<3: a"]);
    expect(drain()).toBe(1);
    await ms(5);
    expect(arrived).toEqual(["1<3: a", "1<3: b999"]);
    // The same link can be blocked again.
    buffered.mockReturnValue(1_000_000);
    three.send(1, text("c"));
    drain();
    await ms(5);
    expect(arrived.at(-1)).toBe("1<3: c");
  });

  it("to this server itself is ignored, and nothing is sent after closing", async () => {
    const three = await server(3);
    three.send(3, text("me"));
    await three.close();
    three.send(1, text("late"));
    await ms(5);
    expect(wires.dials).toEqual([]);
  });
});

describe("dialling", () => {
  it("resolves names again each time, and continues when they do not resolve", async () => {
    const three = await server(3);
    await server(1);
    wires.unresolved.add("h1");
    for (let i = 0; i < 5; i++) {
      three.send(1, text("vote"));
      await ms(200);
    }
    expect(wires.dials).toHaveLength(5);
    expect(lines).toEqual(["3 warn: cannot connect to the election port of server 1: h1 cannot be resolved"]);
    wires.unresolved.clear();
    three.send(1, text("vote"));
    await ms(5);
    expect(arrived).toEqual(["1<3: vote"]);
  });

  it("runs only once at a time per peer", async () => {
    const three = await server(3);
    for (let i = 0; i < 10; i++) three.send(1, text("vote"));
    expect(wires.dials).toHaveLength(1);
  });

  it("tries the address of the proposed configuration when that of the committed one does not respond", async () => {
    const three = await server(3);
    const moved = parseMembershipText(
      "server.1=moved:1:2\nserver.2=h2:2888:3888\nserver.3=h3:2888:3888\nversion=5",
      PLAIN_RULES,
    );
    three.setView({ committed: THREE, lastSeen: moved });
    await server(1, moved);
    three.send(1, text("vote"));
    await ms(10);
    expect(wires.dials).toEqual(["h1:3888", "moved:2"]);
    expect(arrived).toEqual(["1<3: vote"]);
  });

  it("continues alongside an address that does not respond, and reports when none is left", async () => {
    const rules = { ...PLAIN_RULES, allowsSeveralAddresses: true };
    const committed = parseMembershipText("server.1=dead:1:2|h1:1:2\nserver.3=h3:1:2", rules);
    const three = await server(3, committed);
    wires.memory.split((host) => host === "dead");
    three.send(1, text("vote"));
    await ms(1000);
    expect(unreachable).toEqual([]);
    await server(1, parseMembershipText("server.1=h1:1:2\nserver.3=h3:1:2", PLAIN_RULES));
    three.send(1, text("vote"));
    await ms(300);
    expect(arrived).toEqual(["1<3: vote"]);
    expect(wires.dials).toEqual(["dead:2", "h1:2", "h1:2"]);
  });

  it("back uses the address that the peer sent, then the configured one", async () => {
    const three = await server(3);
    three.send(1, text("vote"));
    await ms(5);
    await dial("h3:3888", encodeInitialMessage(1, [{ host: "new", port: 9 }], 1));
    await dial("h3:3888", encodeInitialMessage(1, [{ host: "0.0.0.0", port: 9 }], 1));
    expect(wires.dials.slice(1)).toEqual(["h3:3888", "new:9", "h1:3888", "h3:3888", "h1:3888"]);
  });

  it("an unknown server is not dialed", async () => {
    const three = await server(3);
    three.send(8, text("vote"));
    expect(wires.dials).toEqual([]);
  });

  it("whose dial-back is lost is repeated with the next notification, and leaks nothing (F11)", async () => {
    const one = await server(1);
    await server(3);
    wires.unresolved.add("h1");
    one.send(3, text("a"));
    await ms(10);
    expect([arrived, wires.links.size]).toEqual([[], 0]);
    wires.unresolved.clear();
    one.send(3, text("b"));
    await ms(10);
    expect(arrived).toEqual(["3<1: b"]);
  });

  it("is abandoned when the peer has dialed meanwhile", async () => {
    const one = await server(1);
    const three = await server(3);
    three.send(1, text("from 3"));
    await ms(1);
    one.send(3, text("from 1"));
    await ms(10);
    expect(wires.dials).toEqual(["h1:3888", "h3:3888"]);
    expect(arrived.sort()).toEqual(["1<3: from 3", "3<1: from 1"]);
  });

  it("sends all of this server's addresses if that is enabled (C1)", async () => {
    const rules = { ...PLAIN_RULES, allowsSeveralAddresses: true };
    const committed = parseMembershipText("server.1=h1:1:2|x1:1:3\nserver.3=h3:1:2", rules);
    const one = await server(1, committed, { sendsV2: true });
    expect([...wires.listening]).toEqual(["h1:2", "x1:3"]);
    await server(3, committed);
    one.send(3, text("vote"));
    await ms(10);
    expect(wires.dials).toEqual(["h3:2", "h1:2"]);
    expect(arrived).toEqual(["3<1: vote"]);
  });
});

describe("an accepted link", () => {
  const initial = (sid: number) => encodeInitialMessage(sid, [{ host: "elsewhere", port: 1 }], 1);

  it("of a larger id replaces an older one", async () => {
    const one = await server(1);
    one.send(2, text("vote"));
    await ms(5);
    const first = await dial("h1:3888", initial(2), encodeElectionFrame(text("a")));
    const second = await dial("h1:3888", initial(2), encodeElectionFrame(text("b")));
    expect([first.isClosed(), second.isClosed()]).toEqual([true, false]);
    expect(arrived).toEqual(["1<2: a", "test: vote", "1<2: b", "test: vote"]);
  });

  it("of the older protocol, which sends only its id, is accepted too", async () => {
    await server(1);
    await dial("h1:3888", Buffer.from("0000000000000002", "hex"), encodeElectionFrame(text("a")));
    expect(arrived).toEqual(["1<2: a"]);
  });

  it("may deliver its initial message and notification in one chunk, or in many", async () => {
    await server(1);
    const stream = Buffer.concat([initial(2), encodeElectionFrame(text("abc"))]);
    await dial("h1:3888", stream);
    await dial("h1:3888", ...[...stream].map((byte) => Buffer.from([byte])));
    expect(arrived).toEqual(["1<2: abc", "1<2: abc"]);
  });

  it.each([
    ["an unknown version", Buffer.from("fffffffffffffffe", "hex"), "an initial message of version -2"],
    ["a length of 0", encodeInitialMessage(2, [], 1), "an initial message with 0 bytes of addresses"],
    [
      "a length of 2049",
      Buffer.from("ffffffffffff0000000000000000000200000801", "hex"),
      "an initial message with 2049 bytes of addresses",
    ],
    [
      "the own id",
      initial(1),
      "it has the id of this server: a mistake in a myid file or in the configuration",
    ],
    ["a negative id", initial(-9), "server -9 is not in the configuration"],
    [
      "TLS",
      Buffer.from("1603010200010001fc0303", "hex"),
      "it speaks TLS (sslQuorum=true there), and this server speaks plain",
    ],
  ])("with %s is closed with a log line, and nothing else happens (F10)", async (_, bytes, why) => {
    await server(1);
    const { isClosed } = await dial("h1:3888", bytes);
    expect(isClosed()).toBe(true);
    expect(lines).toEqual([`1 warn: election link from elsewhere:0 closed: ${why}`]);
    await dial("h1:3888", initial(2), encodeElectionFrame(text("a")));
    expect(arrived).toEqual(["1<2: a"]);
    expect(wires.dials).toHaveLength(2);
  });

  it.each([
    ["0 bytes", "00000000", "a notification of 0 bytes"],
    ["more than 512 KiB", "00080001", "a notification of 524289 bytes"],
  ])("with a frame of %s is closed with a log line", async (_, hex, why) => {
    await server(1);
    const { isClosed } = await dial(
      "h1:3888",
      initial(2),
      encodeElectionFrame(text("a")),
      Buffer.from(hex, "hex"),
    );
    expect(isClosed()).toBe(true);
    expect(lines).toEqual([`1 warn: election link of server 2 closed: ${why}`]);
    expect(arrived).toEqual(["1<2: a"]);
  });

  it("that delivers a malformed notification is closed", async () => {
    const one = await server(1);
    const { isClosed } = await dial("h1:3888", initial(2), encodeElectionFrame(text("nonsense")));
    expect(isClosed()).toBe(false);
    one.endLink(2, "a notification of 8 bytes");
    one.endLink(2, "a notification of 8 bytes");
    one.endLink(77, "never heard of");
    await ms(5);
    expect(isClosed()).toBe(true);
    expect(lines).toEqual(["1 warn: election link of server 2 closed: a notification of 8 bytes"]);
  });

  it("whose dialer does not identify itself is closed", async () => {
    await server(1);
    const { isClosed } = await dial("h1:3888", Buffer.from("ff", "hex"));
    await ms(9_990);
    expect(isClosed()).toBe(false);
    await ms(100);
    expect(isClosed()).toBe(true);
    expect(lines).toEqual([
      "1 warn: election link from elsewhere:0 closed: it did not identify itself within 10000 ms",
    ]);
  });

  it("many silent ones do not lock others out", async () => {
    await server(1);
    for (let i = 0; i < 70; i++) await dial("h1:3888");
    await dial("h1:3888", initial(2), encodeElectionFrame(text("a")));
    expect(arrived).toEqual(["1<2: a"]);
    expect(wires.links.size).toBeLessThanOrEqual(2 * 65);
  });

  it("of a server outside the configuration is accepted", async () => {
    const one = await server(1);
    const larger = await dial("h1:3888", initial(9), encodeElectionFrame(text("a")));
    one.send(9, text("answer"));
    await ms(5);
    expect(arrived).toEqual(["1<9: a", "test: answer"]);
    one.setView({ committed: membershipOf([1, 2], 7), lastSeen: null });
    await ms(5);
    expect(larger.isClosed()).toBe(false);
    await dial("h1:3888", initial(0));
    expect(wires.dials.at(-1)).toBe("elsewhere:1");
    await dial("h1:3888", initial(-1));
    expect(lines.at(-1)).toContain("server -1 is not in the configuration");
  });

  it("of servers outside of the configuration are limited", async () => {
    await server(1);
    for (let sid = 100; sid < 170; sid++) await dial("h1:3888", initial(sid));
    expect(lines).toHaveLength(6);
    expect(wires.links.size).toBe(128);
  });

  it("of departed servers outside the configuration lock no others out, even with notifications pending for them", async () => {
    const one = await server(1);
    for (let sid = 100; sid < 170; sid++) {
      const { link } = await dial("h1:3888", initial(sid));
      one.send(sid, text("answer"));
      link.destroy();
      await ms(5);
      one.send(sid, text("later"));
    }
    expect(lines).toEqual([]);
    const { isClosed } = await dial("h1:3888", initial(200));
    expect(isClosed()).toBe(false);
  });
});

describe("the listener", () => {
  it("retries, and starts when its address becomes available", async () => {
    wires.unbindable.add("h1:3888");
    clock.after(2500, () => wires.unbindable.clear());
    await server(1, THREE, { bindRetries: 0 });
    expect(clock.now().elapsedMs).toBe(3000);
    expect([...wires.listening]).toEqual(["h1:3888"]);
    expect(failures).toEqual([]);
  });

  it("gives up after the allowed attempts, and reports that", async () => {
    wires.unbindable.add("h1:3888");
    await server(1);
    expect(failures).toEqual(["h1:3888 cannot be bound"]);
    expect(lines).toHaveLength(1);
    expect(clock.now().elapsedMs).toBe(2000);
  });

  it("listens on every address if configured to", async () => {
    const committed = parseMembershipText("server.1=elsewhere:2888:3888", PLAIN_RULES);
    const one = await server(1, committed, { listensOnAllAddresses: true });
    expect([...wires.listening]).toEqual(["h1:3888"]);
    expect(one.ports).toEqual([3888]);
  });

  it("moves when this server's election address changes, and stays when this server is removed", async () => {
    const one = await server(1);
    const moved = (line: string) =>
      parseMembershipText(`${line}\nserver.2=h2:1:2\nserver.3=h3:1:2\nversion=5`, PLAIN_RULES);
    one.setView({ committed: moved("server.1=h1:2888:4000"), lastSeen: null });
    await ms(5);
    expect([...wires.listening]).toEqual(["h1:4000"]);
    one.setView({ committed: membershipOf([2, 3], 6), lastSeen: null });
    await ms(5);
    expect([...wires.listening]).toEqual(["h1:4000"]);
    one.setView({ committed: moved("server.1=h1:5000:4000"), lastSeen: null });
    await ms(5);
    expect([...wires.listening]).toEqual(["h1:4000"]);
  });

  it("that is closed while it retries stops retrying", async () => {
    wires.unbindable.add("h1:3888");
    const listening = server(1, THREE, { bindRetries: 0 });
    await Promise.resolve();
    await servers[0]!.close();
    await listening;
    wires.unbindable.clear();
    await ms(5000);
    expect([...wires.listening]).toEqual([]);
    expect(failures).toEqual([]);
  });
});
