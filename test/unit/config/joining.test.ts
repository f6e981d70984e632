import { expect, it } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";

const ENTRIES = {
  dataDir: "/data",
  initLimit: "10",
  syncLimit: "5",
  "member.seeds": "zk-0.zk:2181,[::1]:2181",
  "member.address": "zk2-11.zk:2888:3888;2181",
  "member.id": "host+1",
};

function load(entries: Record<string, string> = {}, files: Record<string, string> = {}) {
  const readFile = (path: string) => (path in files ? Buffer.from(files[path]!) : undefined);
  return configFromEntries({ ...ENTRIES, ...entries }, [], readFile);
}

it("takes the id and the client port from member.address, and turns reconfig on", () => {
  expect(load()).toMatchObject({
    files: { serverId: 12 },
    clients: { port: 2181 },
    ensemble: { isDistributed: true, allowsReconfig: true, bindRetries: 0 },
    joining: { membersFrom: "none", usesTls: false },
    notices: [],
  });
});

it("reads the role, the permission to bootstrap and the login", () => {
  const { joining } = load({
    "member.role": "observer",
    "member.bootstrapUntil": "1970-01-01T01:00:01+01:00",
    "member.authFile": "/login",
    "member.authScheme": "sasl",
    "member.tls": "true",
  });
  expect(joining).toMatchObject({
    own: { peerType: "observer" },
    bootstrapUntilMs: 1000,
    authFile: "/login",
    authScheme: "sasl",
    usesTls: true,
  });
});

it("prefers the stored members to the lines of zoo.cfg", () => {
  const lines = { "server.12": "zk2-11.zk:2888:3888;2181" };
  expect(load(lines).joining?.membersFrom).toBe("zoo.cfg");
  const stored = load(lines, {
    "/data/members.cfg": "dynamicConfigFile=/data/members.cfg.dynamic.a",
    "/data/members.cfg.dynamic.a": "server.1=zk-0.zk:2888:3888;2181",
  });
  expect(stored.ensemble.membership).toMatchObject({ version: 10, servers: [{ id: 1 }] });
  expect(stored.clients.port).toBe(2181);
});

it("rejects the disk of another server", () => {
  expect(() => load({}, { "/data/myid": "3" })).toThrow(/myid in dataDir contains 3/);
});

it.each([
  ["member.seeds", "zk-0", /is not host:port/],
  ["member.seeds", "", /needs member.seeds/],
  ["member.address", "", /needs member.address/],
  ["member.address", "zk-1:2888:3888", /no client port/],
  ["member.address", "0.0.0.0:2888:3888;2181", /needs a host/],
  ["member.address", "10.0.0.7:2888:3888;2181", /does not end in a number/],
  ["member.id", "", /member.id or the file myid/],
  ["member.id", "pod", /not a server id/],
  ["member.bootstrapUntil", "2030-01-31 04:00", /not a time with a zone/],
  ["reconfigEnabled", "false", /needs reconfig/],
])("rejects %s=%s", (key, value, reason) => {
  expect(() => load({ [key]: value })).toThrow(reason);
});
