import { describe, expect, test } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { parseConnectString } from "../../../src/client/connect-string.ts";
import { parseEnsembleConfig } from "../../../src/client/ensemble-config.ts";
import { memberAddresses } from "../../../src/proxy/membership.ts";
import { type ServerHealth, ServerPool } from "../../../src/proxy/server-pool.ts";

const addresses = (text: string) => parseConnectString(text).servers;

function poolOf(servers = "a,b,c", seed = 1) {
  const pool = new ServerPool<object>(addresses(servers), createPrng(seed), () => {});
  const server = (host: string) => pool.servers.find(({ target }) => target.host === host)!;
  const set = (hosts: string, health: ServerHealth, nowMs = 0) => {
    for (const host of hosts) pool.checked(server(host), health, "", nowMs);
  };
  const connect = (count: number) => {
    for (let i = 0; i < count; i++) pool.ranked()[0]!.sessions.add({});
  };
  const rebalance = (nowMs: number) => {
    let moved = 0;
    for (const { from, to, count } of pool.rebalancing(nowMs)) {
      for (const session of [...from.sessions].slice(0, count)) {
        from.sessions.delete(session);
        to.sessions.add(session);
        moved++;
      }
    }
    return moved;
  };
  const spread = (hosts = "abc") => [...hosts].map((host) => server(host).sessions.size);
  const ranked = () => pool.ranked().map(({ target }) => target.host);
  const due = (nowMs: number) =>
    pool
      .takeDueChecks(nowMs)
      .map(({ target }) => target.host)
      .sort();
  return { pool, server, set, connect, rebalance, spread, ranked, due };
}

describe("the choice of a server", () => {
  test("spreads sessions evenly over the serving servers", () => {
    const { set, connect, spread } = poolOf();
    set("ac", "serving");
    set("b", "down");
    connect(10);
    expect(spread()).toEqual([5, 0, 5]);
  });

  test("ranks by health, and leaves out proxies and silent servers", () => {
    const { pool, server, set, ranked } = poolOf("a,b,c,d,e,f,g");
    set("a", "down");
    set("b", "silent");
    set("c", "readOnly");
    set("df", "serving");
    set("g", "proxy");
    pool.suspect(server("f"));
    expect(ranked()).toEqual(["d", "e", "c", "f", "a"]);
  });

  test("tries silent servers if there are no others", () => {
    const { set, ranked } = poolOf("a,b");
    set("a", "silent");
    set("b", "proxy");
    expect(ranked()).toEqual(["a"]);
  });

  test("counts each address of a name as a server", () => {
    const { pool } = poolOf("zk");
    pool.resolved("zk", 3);
    expect(pool.servers.map(({ name }) => name).sort()).toEqual(["zk:2181", "zk:2181#2", "zk:2181#3"]);
  });

  test("uses the given servers only while no member can be reached", () => {
    const { pool, set, ranked } = poolOf("a");
    pool.setMembers(addresses("b"));
    set("a", "serving");
    expect(ranked()).toEqual(["a", "b"]);
    set("b", "serving");
    expect(ranked()).toEqual(["b", "a"]);
  });
});

describe("health checks", () => {
  test("are rare for a serving server, frequent for another, and never overlap", () => {
    const { set, due } = poolOf();
    expect([due(0), due(5000)]).toEqual([["a", "b", "c"], []]);
    set("c", "down");
    set("ab", "serving");
    expect([due(999), due(1000), due(29_999), due(30_000)]).toEqual([[], ["c"], [], ["a", "b"]]);
  });

  test("follow a failure at once, and soon cover the others, which may have lost their quorum", () => {
    const { pool, server, set, due } = poolOf();
    set("abc", "serving");
    pool.suspect(server("a"));
    expect([due(1), due(1000)]).toEqual([["a"], ["b", "c"]]);
    expect(pool.has("serving")).toBe(true);
  });

  test("cover all servers when one has stopped serving", () => {
    const { set, due } = poolOf();
    set("abc", "serving");
    set("a", "down", 5000);
    expect(due(5000)).toEqual(["b", "c"]);
  });

  test("are due for a server that has sent nothing to a waiting session", () => {
    const { pool, server, set, connect, due } = poolOf();
    set("abc", "serving");
    connect(3);
    server("a").hasSent = true;
    pool.checkQuiet((session) => !server("b").sessions.has(session));
    expect(due(1)).toEqual(["c"]);
  });
});

describe("rebalancing", () => {
  test("gives a returned server its share with the fewest moves, once it has settled", () => {
    const { set, connect, rebalance, spread } = poolOf();
    set("ab", "serving");
    connect(90);
    set("c", "serving", 5000);
    expect([rebalance(5999), rebalance(6000), rebalance(6100)]).toEqual([0, 30, 0]);
    expect(spread()).toEqual([30, 30, 30]);
  });

  test("spreads many proxies with one session each", () => {
    const totals = [0, 0, 0];
    for (let seed = 1; seed <= 300; seed++) {
      const { set, connect, rebalance, spread } = poolOf("a,b,c", seed);
      set("a", "serving");
      connect(1);
      set("bc", "serving");
      rebalance(1000);
      totals[spread().indexOf(1)]!++;
    }
    expect(Math.min(...totals)).toBeGreaterThan(70);
  });

  test("tolerates a small unevenness while the servers stay the same, but not a large one", () => {
    const { server, set, connect, rebalance } = poolOf();
    set("abc", "serving");
    connect(90);
    const close = (count: number) => {
      for (const session of [...server("a").sessions].slice(0, count)) server("a").sessions.delete(session);
    };
    rebalance(1000);
    close(6);
    expect(rebalance(2000)).toBe(0);
    close(24);
    expect(rebalance(3000)).toBe(20);
  });

  test("waits longer each time for a server that passes its checks but rejects sessions", () => {
    const { pool, server, set, connect } = poolOf();
    set("ab", "serving");
    connect(6);
    set("c", "serving");
    for (let i = 0; i < 4; i++) {
      pool.suspect(server("c"));
      set("c", "serving");
    }
    expect([pool.rebalancing(7999).length, pool.rebalancing(8000).length]).toEqual([0, 2]);
  });

  test("empties a removed member, and then forgets it", () => {
    const { pool, set, connect, rebalance, spread, due } = poolOf("a");
    pool.setMembers(addresses("a,b,c"));
    set("abc", "serving");
    connect(6);
    pool.setMembers(addresses("a,b"));
    rebalance(1000);
    expect(spread()).toEqual([3, 3, 0]);
    due(1000);
    expect(pool.servers.map(({ name }) => name).sort()).toEqual(["a:2181", "b:2181"]);
  });
});

test.each([
  ["client ports", "a:1:2;0.0.0.0:2181 b:1:2;2182", "zk", false, "a:2181,b:2182"],
  ["secure ports", "a:1:2;2181;2281 b:1:2;2181", "zk", true, "a:2281,b:2181"],
  ["a member without a client port", "a:1:2;2181 b:1:2", "zk", false, ""],
  ["the loopback of another machine", "localhost:1:2;2181", "zk", false, ""],
  ["the loopback of this machine", "localhost:1:2;2181", "127.0.0.1", false, "localhost:2181"],
])("the members of a configuration with %s", (_, lines, provided, usesTls, expected) => {
  const text = lines.split(" ").map((line, at) => `server.${at + 1}=${line}`);
  const config = parseEnsembleConfig(text.join("\n"), undefined as never);
  const members = memberAddresses(config, addresses(provided), usesTls);
  expect(members.map(({ host, port }) => `${host}:${port}`).join()).toBe(expected);
});
