import { expect, test } from "vitest";
import type { Membership } from "../../../../../src/core/quorum/membership.ts";
import { LeaderDial } from "../../../../../src/core/zab/learner/leader-dial.ts";
import { Learner } from "../../../../../src/core/zab/learner/learner.ts";
import { PeerContext } from "../../../../../src/core/zab/peer-context.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { serverOptions } from "../../../../support/core/server-options.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { roleEnd } from "../../../../support/zab/lone-learner.ts";
import { lonePeerOptions } from "../../../../support/zab/lone-peer.ts";

const LIMIT_MS = ENSEMBLE_OPTIONS.connectLimitTicks * serverOptions().tickTimeMs;

/**
 * Returns the addresses that `sid` dials to reach leader 5, with the times in ms. Every dial to `silent` gets no
 * response, and all others are refused. Server 6 is an observer of five voters.
 */
function dialsWhile(
  silent: (host: string) => boolean,
  sid = 6,
  membership = membershipOf(5, 1),
  lastSeen: Membership | null = null,
): { host: string; atMs: number }[] {
  const context = new PeerContext(lonePeerOptions(sid, { committed: membership, lastSeen }));
  const dial = new LeaderDial(context, 5);
  const dials: { host: string; atMs: number }[] = [];
  let pending: { readonly link: number; readonly endMs: number }[] = [];
  dial.start();
  while (dial.failure === undefined) {
    const ready = context.peerOutbox.take(context.outbox.take());
    for (const { link, host, timeoutMs } of ready.dial) {
      dials.push({ host, atMs: context.nowMs });
      pending.push({ link, endMs: context.nowMs + (silent(host) ? timeoutMs : 1) });
    }
    pending = pending.filter(({ link }) => !ready.closeLinks.includes(link));
    const atMs = Math.min(dial.nextDeadline, ...pending.map(({ endMs }) => endMs));
    context.turn.set({ elapsedMs: atMs, wallMs: atMs });
    const ended = pending.filter(({ endMs }) => endMs <= atMs);
    pending = pending.filter(({ endMs }) => endMs > atMs);
    for (const { link } of ended) dial.failed(link, "no answer");
    dial.tick();
  }
  return dials;
}

/** Server 5 has a second address, `s5b`. */
function withTwoAddresses(): Membership {
  const { servers, ...rest } = membershipOf(5, 1);
  const second = { host: "s5b", quorumPort: 2888, electionPort: 3888 };
  return {
    ...rest,
    servers: servers.map((server) =>
      server.id === 5 ? { ...server, addresses: [...server.addresses, second] } : server,
    ),
  };
}

test("an observer whose first master's machine is dead tries the other masters before the leader", () => {
  const [first] = dialsWhile(() => false);
  const dials = dialsWhile((host) => host === first!.host);
  const others = dials.filter(
    ({ host, atMs }) => host !== first!.host && host !== "s5" && atMs < LIMIT_MS / 2,
  );
  expect(new Set(others.map(({ host }) => host)).size).toBe(3);
});

test("when all machines but the leader's are dead, it tries each of them, and the leader after half of the time", () => {
  const dials = dialsWhile((host) => host !== "s5");
  expect(new Set(dials.map(({ host }) => host))).toEqual(new Set(["s1", "s2", "s3", "s4", "s5"]));
  const leaderAtMs = dials.find(({ host }) => host === "s5")!.atMs;
  expect(leaderAtMs).toBeGreaterThanOrEqual(LIMIT_MS / 2 - 1);
  expect(leaderAtMs).toBeLessThan(LIMIT_MS * 0.75);
});

test.each([
  ["a follower", 1],
  ["an observer", 6],
])("%s tries all addresses of its leader in parallel, and retries each", (_, sid) => {
  const dials = dialsWhile((host) => host === "s5", sid, withTwoAddresses());
  const first = dials.find(({ host }) => host === "s5")!;
  const second = dials.filter(({ host }) => host === "s5b");
  expect(second[0]!.atMs).toBe(first.atMs);
  // Its port is about to open: four immediate attempts, and five with a pause.
  expect(second).toHaveLength(9);
});

test("a leader that only the proposed configuration has is dialed at its address there", () => {
  const proposed = { ...membershipOf(5), version: makeZxid(1, 1) };
  expect(dialsWhile(() => false, 1, membershipOf(4), proposed)[0]).toEqual({ host: "s5", atMs: 0 });
});

/** Returns how many links server 1 opens to a proxy that closes each at once, until `listensAtMs` or until it gives up. */
function throughProxy(listensAtMs: number, membership = membershipOf(5)) {
  const context = new PeerContext(lonePeerOptions(1, { committed: membership, lastSeen: null }));
  const ends: string[] = [];
  const learner = new Learner(context, { ...roleEnd(), ended: (reason) => ends.push(reason) }, 5);
  const hosts: string[] = [];
  while (ends.length === 0) {
    // The first to open makes the learner cancel the others.
    const [first] = context.peerOutbox.take(context.outbox.take()).dial;
    if (first !== undefined) {
      hosts.push(first.host);
      learner.linkUp(first.link);
      if (context.nowMs >= listensAtMs) break;
      learner.linkDown(first.link, "the connection is closed");
    }
    if (ends.length > 0) break;
    const atMs = learner.nextDeadline;
    context.turn.set({ elapsedMs: atMs, wallMs: atMs });
    learner.tick();
  }
  return { hosts, ends, atMs: context.nowMs };
}

test("a link that a proxy accepts and closes is retried like a refused one", () => {
  const { ends, atMs } = throughProxy(250);
  expect(ends).toEqual([]);
  expect(atMs).toBeLessThanOrEqual(250 + ENSEMBLE_OPTIONS.connectRetryDelayMs);
  const never = throughProxy(Number.POSITIVE_INFINITY);
  expect(never.hosts).toHaveLength(9);
  expect(never.ends).toEqual([expect.stringMatching(/cannot connect to leader 5.*the connection is closed/)]);
});

test("a proxy that closes the links to one address of the leader does not keep the other from being tried", () => {
  expect(throughProxy(Number.POSITIVE_INFINITY, withTwoAddresses()).hosts.slice(0, 2)).toEqual(["s5", "s5b"]);
});
