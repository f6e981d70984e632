import { describe, expect, test } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { parseConnectString } from "../../../src/client/connect-string.ts";
import { parseEnsembleConfig } from "../../../src/client/ensemble-config.ts";
import { ZERO_STAT } from "../../../src/core/tree/system-znodes.ts";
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
    for (let i = 0; i < count; i++) pool.dialled(pool.rotation(0)[0]!, {});
    pool.checkInvariants();
  };
  const spread = (hosts = "abc") => [...hosts].map((host) => server(host).sessions.size);
  const ranked = (nowMs = 0) => pool.rotation(nowMs).map(({ host }) => host);
  const due = (nowMs: number) =>
    pool
      .takeDueChecks(nowMs)
      .map(({ target }) => target.host)
      .sort();
  return { pool, server, set, connect, spread, ranked, due };
}

describe("the choice of a server", () => {
  test("spreads sessions evenly over the serving servers", () => {
    const { set, connect, spread } = poolOf();
    set("ac", "serving");
    set("b", "down");
    connect(10);
    expect(spread()).toEqual([5, 0, 5]);
  });

  test("ranks by health, and leaves out proxies", () => {
    const { pool, server, set, ranked } = poolOf("a,b,c,d,e,f,g");
    set("a", "down");
    set("b", "silent");
    set("c", "readOnly");
    set("df", "serving");
    set("g", "proxy");
    pool.failed(server("f"), "is slow", 0);
    expect(ranked()).toEqual(["d", "e", "f", "c", "a", "b"]);
  });

  test("does not prefer a server for having no sessions", () => {
    const { set, connect, spread } = poolOf();
    set("ab", "serving");
    connect(6);
    set("c", "serving");
    connect(3);
    expect(spread()).toEqual([4, 4, 1]);
  });

  test("avoids a server for 10 s after it has failed a session, although it passes its checks", () => {
    const { pool, server, set, connect, ranked } = poolOf("a,b");
    set("ab", "serving");
    pool.failed(server("a"), "is slow", 0);
    connect(1);
    set("a", "serving", 1000);
    expect([ranked(9999)[0], ranked(10_000)[0]]).toEqual(["b", "a"]);
  });

  test("gives a session that keeps reconnecting every server in turn, whatever other sessions do", () => {
    const { pool, server, set, connect } = poolOf();
    set("abc", "serving");
    const hosts = Array.from({ length: 6 }, () => {
      const { host } = pool.dialled(pool.rotation(0, 7n)[0]!, {})!.target;
      pool.failed(server(host), "is slow", 0, 7n);
      pool.accepted(server(host));
      connect(2);
      return host;
    });
    expect(hosts.slice(0, 3).sort()).toEqual(["a", "b", "c"]);
    expect(hosts.slice(3)).toEqual(hosts.slice(0, 3));
  });

  test("spreads many proxies with one session each", () => {
    const firsts = Array.from({ length: 300 }, (_, seed) => poolOf("a,b,c", seed + 1).ranked()[0]);
    for (const host of "abc") expect(firsts.filter((first) => first === host).length).toBeGreaterThan(70);
  });

  test("gives a removed member no new session, and forgets it after its last", () => {
    const { pool, server, set, connect, spread, due } = poolOf("a");
    pool.setMembers(addresses("a,b,c"));
    set("abc", "serving");
    connect(3);
    pool.setMembers(addresses("a,b"));
    connect(4);
    expect(spread()).toEqual([3, 3, 1]);
    server("c").sessions.clear();
    due(1000);
    expect(pool.servers.map(({ name }) => name).sort()).toEqual(["a:2181", "b:2181"]);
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

  test("cover all servers within a second of a failure, because they may have lost their quorum", () => {
    const { pool, server, set, due } = poolOf();
    set("abc", "serving");
    pool.failed(server("a"), "is slow", 0);
    expect([due(1), due(1000)]).toEqual([[], ["a", "b", "c"]]);
    expect(pool.has("serving")).toBe(true);
  });

  test("cover all servers when one has stopped serving", () => {
    const { set, due } = poolOf();
    set("abc", "serving");
    set("a", "down", 5000);
    expect(due(5000)).toEqual(["b", "c"]);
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
  const config = parseEnsembleConfig(text.join("\n"), { ...ZERO_STAT, dataLength: 0, numChildren: 0 });
  const members = memberAddresses(config, addresses(provided), usesTls);
  expect(members.map(({ host, port }) => `${host}:${port}`).join()).toBe(expected);
});

describe("after earlier changes", () => {
  test("former members are forgotten one by one, and one that returns keeps its sessions", () => {
    const { pool, server, connect, due } = poolOf("a");
    pool.setMembers(addresses("a,b,c"));
    connect(3);
    pool.setMembers(addresses("a"));
    server("c").sessions.clear();
    expect(due(0)).toEqual(["a", "b"]);
    pool.setMembers(addresses("a,b"));
    pool.checkInvariants();
    expect([server("b").isMember, server("b").sessions.size]).toEqual([true, 1]);
  });

  test("a name can lose addresses again, and each address has its own sessions", () => {
    const { pool, connect } = poolOf("zk:1,zk:2");
    for (const count of [3, 1, 2]) {
      pool.resolved("zk", count);
      expect(pool.servers).toHaveLength(2 * count);
    }
    connect(4);
    expect(pool.servers.map(({ sessions }) => sessions.size)).toEqual([1, 1, 1, 1]);
  });

  test("a second failure extends the avoidance, and an accepted session ends it", () => {
    const { pool, server, set, ranked } = poolOf("a,b");
    set("a", "serving");
    for (const nowMs of [0, 5000]) pool.failed(server("a"), "is slow", nowMs);
    expect(ranked(14_999)[0]).toBe("b");
    pool.accepted(server("a"));
    expect([ranked(14_999)[0], server("a").failure]).toEqual(["a", ""]);
  });

  test("a server that was down is checked as soon as it accepts a session", () => {
    const { pool, server, set, due } = poolOf();
    set("abc", "down");
    pool.accepted(server("b"));
    pool.recheck();
    expect(due(1)).toEqual(["b"]);
  });

  test("the session whose last failure is the oldest is forgotten first", () => {
    const { pool, server, set } = poolOf("a,b");
    set("a", "serving");
    const fail = (session: bigint) => pool.failed(server("a"), "is slow", 0, session);
    for (let session = 1n; session <= 10_000n; session++) fail(session);
    for (const session of [1n, 10_001n]) fail(session);
    expect([1n, 2n, 3n].map((session) => pool.rotation(20_000, session)[0]!.host)).toEqual(["b", "a", "b"]);
  });

  test("a preferred server's recovery counts for every session, and for no other server", () => {
    const pool = new ServerPool(addresses("a,b,c"), createPrng(1), () => {}, addresses("a"));
    pool.checked(pool.servers[1]!, "serving", "", 0);
    for (const session of [1n, 2n])
      for (const server of pool.servers.slice(0, 2)) pool.failed(server, "is slow", 0, session);
    pool.checked(pool.servers[0]!, "serving", "", 0);
    for (const session of [1n, 2n])
      expect(pool.rotation(20_000, session).map(({ host }) => host)).toEqual(["a", "c", "b"]);
  });
});

describe("with the preferred server a", () => {
  function preferring() {
    const pool = new ServerPool(addresses("a,b,c"), createPrng(1), () => {}, addresses("a"));
    for (const server of pool.servers) {
      pool.checked(server, "serving", "", 0);
      pool.dialled(server.target, {});
    }
    return {
      pool,
      order: () =>
        pool
          .rotation(0, 1n)
          .map(({ host }) => host)
          .join(""),
    };
  }

  test("it comes first even if the members do not include its name", () => {
    const { pool, order } = preferring();
    pool.setMembers(addresses("c"));
    expect(order()).toBe("acb");
  });

  test.each([
    [0, true, "abc", "abc"],
    [0, false, "bca", "abc"],
    [1, true, "acb", "acb"],
  ])(
    "a failure of server %i (prompt: %s) gives the order %s, and its recovery %s",
    (at, isPrompt, failed, recovered) => {
      const { pool, order } = preferring();
      pool.failed(pool.servers[at], "broke", 0, 1n, isPrompt);
      expect(order()).toBe(failed);
      for (const health of ["down", "serving"] as const) pool.checked(pool.servers[at]!, health, "", 0);
      expect(order()).toBe(recovered);
    },
  );
});

test("an accepted session causes a check only if it contradicts the last one", () => {
  const { pool, set, due } = poolOf();
  set("a", "serving");
  set("b", "readOnly");
  set("c", "down");
  for (const server of pool.servers) pool.accepted(server);
  expect(due(1)).toEqual(["c"]);
});

test("one given loopback address is enough to accept such members", () => {
  const [clientAddress] = addresses("127.0.0.1:2");
  expect(
    memberAddresses(
      { members: [{ id: "1", role: "participant", text: "", clientAddress }] },
      addresses("a,127.0.0.1"),
      false,
    ),
  ).toEqual([clientAddress]);
});
