import { describe, expect, it } from "vitest";
import { formatAcl, formatPerms, OPEN_ACL, Perms, parseAcl, parsePerms } from "../../../src/client/acl.ts";
import { formatAddress, parseConnectString } from "../../../src/client/connect-string.ts";
import { parseEnsembleConfig } from "../../../src/client/ensemble-config.ts";
import { KeeperError, MisuseError } from "../../../src/client/errors.ts";
import { Stat } from "../../../src/protocol/records/data.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";

describe("connect strings", () => {
  it.each([
    ["h", [["h", 2181]], ""],
    [
      "h:1,i:2",
      [
        ["h", 1],
        ["i", 2],
      ],
      "",
    ],
    [
      " h:1 , i ",
      [
        ["h", 1],
        ["i", 2181],
      ],
      "",
    ],
    ["h:1/app/x", [["h", 1]], "/app/x"],
    ["h:1/", [["h", 1]], ""],
    [
      "[::1]:2182,[fe80::1]",
      [
        ["::1", 2182],
        ["fe80::1", 2181],
      ],
      "",
    ],
    ["fe80::1/app", [["fe80::1", 2181]], "/app"],
  ])("%j", (text, servers, chroot) => {
    const parsed = parseConnectString(text);
    expect(parsed.servers.map(({ host, port }) => [host, port])).toEqual(servers);
    expect(parsed.chroot).toBe(chroot);
  });

  it.each([
    ["::ffff:1.2.3.4", "::ffff:1.2.3.4"],
    ["1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7:8"],
    ["fe80::1%eth0", "fe80::1%eth0"],
    ["my_host-1.example.", "my_host-1.example."],
    ["zoo\u00e9.example", "zoo\u00e9.example"],
  ])("%j is a host", (text, host) => {
    expect(parseConnectString(text).servers).toEqual([{ host, port: 2181 }]);
  });

  it.each([
    ["127.0.0.1:1:2", "127.0.0.1:1:2", "it has several ports; write IPv6 addresses in brackets"],
    ["a:1,127.0.0.1;1", "127.0.0.1;1", "commas separate the servers"],
    ["a:1 b:2", "a:1 b:2", "commas separate the servers"],
    ["a:1;b:2", "a:1;b:2", "commas separate the servers"],
    ["localhost::2181", "localhost::2181", "it has several ports; write IPv6 addresses in brackets"],
    ["me@a:1", "me@a:1", "a host name cannot contain @"],
    ["[::1:2181", "[::1:2181", "it has several ports; write IPv6 addresses in brackets"],
    [":2181", ":2181", "the host is missing"],
  ])("%j is rejected, naming the invalid part", (text, part, reason) => {
    const message = `"${part}" in the connect string "${text}" is not host:port: ${reason}`;
    expect(() => parseConnectString(text)).toThrow(new MisuseError(message));
  });

  it("zk://a:1 is rejected as a URL", () => {
    expect(() => parseConnectString("zk://a:1")).toThrow(
      "begins with zk://: write host:port,host:port/chroot",
    );
  });

  it.each([
    ["a:1/app,b:2/app", '"a:1,b:2/app"'],
    ["a:1/app/x, [::1]:2/app/x ,c:3", '"a:1,[::1]:2,c:3/app/x"'],
    ["a:1/app,b:2/other", '"a:1,b:2/app" or "a:1,b:2/other"'],
    ["a:1,b:2/app,x ", '"a:1,b:2/app,x"'],
  ])("the chroot of %j is refused with the corrected string", (text, corrected) => {
    expect(() => parseConnectString(text)).toThrow(`: write ${corrected}`);
  });

  it.each(["/a,b", "/a:1/b,c", "/a b"])("%s is an ordinary chroot", (chroot) => {
    expect(parseConnectString(`a:1${chroot}`).chroot).toBe(chroot);
  });

  it("addresses with colons get brackets", () => {
    expect(formatAddress({ host: "::1", port: 1 })).toBe("[::1]:1");
    expect(formatAddress({ host: "h", port: 1 })).toBe("h:1");
  });
});

describe("ACLs as text", () => {
  it("round trip, with colons in the id", () => {
    const text = "digest:bob:hash=:cdrwa,world:anyone:r,ip:10.0.0.0/8:cd";
    const acl = parseAcl(text);
    expect(acl[0]).toEqual({ perms: Perms.all, id: { scheme: "digest", id: "bob:hash=" } });
    expect(formatAcl(acl)).toBe(text);
    expect(formatAcl(OPEN_ACL)).toBe("world:anyone:cdrwa");
  });

  it.each([
    ["world:anyone", /write scheme:id:perms/],
    ["world:anyone:rx", /unknown permission "x"/],
  ])("%j is rejected", (text, message) => {
    expect(() => parseAcl(text)).toThrow(message);
  });

  it("permissions in the tools' order", () => {
    expect(formatPerms(parsePerms("arwdc"))).toBe("cdrwa");
    expect(parsePerms("")).toBe(0);
  });
});

describe("the ensemble's configuration", () => {
  it("members, roles, client addresses and version", () => {
    const text = [
      "server.1=zk1:2888:3888:participant;0.0.0.0:2181",
      "server.2=zk2:2888:3888:observer;2182",
      "server.3=[fd00::3]:2888:3888;[::]:2183",
      "server.4=zk4:2888:3888",
      "version=1000000a",
    ].join("\n");
    const { members, version } = parseEnsembleConfig(text, Stat.decode(new Uint8Array(68)));
    expect(version).toBe("1000000a");
    expect(members.map(({ id, role, clientAddress }) => [id, role, clientAddress])).toEqual([
      ["1", "participant", { host: "zk1", port: 2181 }],
      ["2", "observer", { host: "zk2", port: 2182 }],
      ["3", "participant", { host: "fd00::3", port: 2183 }],
      ["4", "participant", undefined],
    ]);
  });
});

describe("KeeperError", () => {
  const error = (codeNumber: number, code: KeeperError["code"]): KeeperError =>
    new KeeperError({ code, codeNumber, path: "/a", op: "setData", zxid: 5 as Zxid, index: 2 });

  it("states the error, its location and what to do", () => {
    expect(error(-103, "BADVERSION").message).toBe(
      "BADVERSION (-103) from setData /a (operation 2 of the multi): the znode has a different version: read it again",
    );
    expect(error(-200, "CODE-200").message).toBe(
      "CODE-200 (-200) from setData /a (operation 2 of the multi)",
    );
  });

  it("marks transient errors as retryable", () => {
    expect([error(-127, "THROTTLEDOP").retryable, error(-101, "NONODE").retryable]).toEqual([true, false]);
  });
});
