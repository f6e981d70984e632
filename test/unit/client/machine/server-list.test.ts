import { describe, expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import type { ServerAddress } from "../../../../src/client/connect-string.ts";
import { ServerList } from "../../../../src/client/machine/server-list.ts";

const named = (names: string): ServerAddress[] => [...names].map((host) => ({ host, port: 2181 }));
const list = (names: string, seed = 1, isShuffled = false): ServerList =>
  new ServerList(named(names), createPrng(seed), isShuffled);

/** Where `clients` clients, spread evenly over `before`, are after the list has become `after`. */
function spread(before: string, after: string, clients = 6000): Record<string, number> {
  const counts: Record<string, number> = {};
  for (let i = 0; i < clients; i++) {
    const servers = list(before, i + 1, true);
    const current = named(before)[i % before.length]!;
    servers.prefer(current);
    servers.next();
    const isMoving = servers.update(named(after), current);
    const host = isMoving ? servers.next().host : current.host;
    counts[host] = (counts[host] ?? 0) + 1;
  }
  return counts;
}

describe("the server list", () => {
  it("cycles in order, and reports the end of each round", () => {
    const servers = list("abc");
    const seen = Array.from({ length: 7 }, () => [servers.next().host, servers.isRoundDone]);
    expect(seen.map(([host]) => host).join("")).toBe("abcabca");
    expect(seen.map(([, done]) => done)).toEqual([false, false, true, false, false, true, false]);
  });

  it("is shuffled, so each server is first for some client", () => {
    const firsts = new Set(Array.from({ length: 50 }, (_, i) => list("abcde", i, true).next().host));
    expect([...firsts].sort().join("")).toBe("abcde");
  });

  it("returns the server after a given one, for probing", () => {
    expect(list("abc").after(named("c")[0]!)?.host).toBe("a");
    expect(list("a").after(named("a")[0]!)).toBeUndefined();
  });

  it("counts each address of a name as a server, in rounds and in probes", () => {
    const servers = list("ab");
    const first = servers.next();
    servers.resolved("a", 3);
    const text = ({ host, addressIndex = 0 }: { host: string; addressIndex?: number }) => host + addressIndex;
    const round = Array.from({ length: 4 }, () => `${text(servers.next())} ${servers.isRoundDone}`);
    expect(round).toEqual(["a1 false", "a2 false", "b0 true", "a0 false"]);
    let probed = first;
    const probes = Array.from({ length: 4 }, () => {
      probed = servers.after(probed, first)!;
      return text(probed);
    });
    expect(probes).toEqual(["a1", "a2", "b0", "a1"]);
  });

  it.each([
    ["abc", "abcde", "growing"],
    ["abc", "abcdef", "doubling"],
    ["abcde", "abc", "shrinking"],
    ["abc", "abd", "one replaced"],
    ["abc", "def", "all replaced"],
    ["abcd", "abe", "replaced and shrinking"],
    ["ab", "acde", "replaced and growing"],
  ])("%s → %s: %s leaves the clients spread evenly", (before, after) => {
    const counts = spread(before, after);
    expect(Object.keys(counts).sort().join("")).toBe(after);
    for (const count of Object.values(counts))
      expect(Math.abs(count - 6000 / after.length)).toBeLessThan(150);
  });

  it("moves no client unnecessarily", () => {
    const servers = list("abc");
    expect(servers.update(named("cba"), named("a")[0]!)).toBe(false);
    expect(servers.update(named("ab"), named("b")[0]!)).toBe(false);
    expect(servers.next().host).toBe("a");
  });
});

describe("a list that changes", () => {
  const [a, b, c] = named("abc") as [ServerAddress, ServerAddress, ServerAddress];

  it.each(["a connection", "an update"])(
    "drops its queued server after %s, and continues behind the current one",
    (event) => {
      const servers = list("abc");
      servers.next();
      servers.prefer(c);
      if (event === "a connection") servers.succeeded();
      else servers.update([a, b, c], a);
      expect(servers.next()).toEqual(b);
    },
  );

  it("forgets the addresses of a removed name", () => {
    const servers = list("ab");
    for (const host of "ab") servers.resolved(host, 3);
    for (const names of ["b", "ab"]) servers.update(named(names), undefined);
    expect(servers.size).toBe(4);
  });

  it("does not try further addresses of a removed port", () => {
    const servers = list("a");
    servers.resolved("a", 2);
    servers.continueAfter({ host: "a", port: 1 });
    expect(servers.next()).toEqual(a);
  });

  it("uses a preferred server only once a lookup has listed it", () => {
    const servers = new ServerList([], createPrng(1), false, [b]);
    expect(servers.size).toBe(0);
    servers.update([a], undefined);
    expect(servers.targets()).toEqual([a]);
    servers.update([a, b], undefined);
    expect(servers.targets()).toEqual([b, a]);
  });
});
