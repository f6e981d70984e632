import { expect, test } from "vitest";
import { NOT_SERVING } from "../../../src/admin/not-serving.ts";
import { readDetails, readSetup } from "../../../src/monitor/health/read-server.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";
import { readSettings } from "../../../src/monitor/read-settings.ts";
import { withRemarks } from "../../../src/monitor/unusual-settings.ts";
import { type Script, scriptedMember, serving } from "../../support/monitor/scripted-member.ts";

const read = (script: Script) => readSettings(new MemberMonitor(scriptedMember(script)));

test("Menagerie's warnings go to their settings, or else to the notes", async () => {
  const settings = [
    { key: "a", value: "1", default: "`1` or `2`", source: "default" },
    { key: "b", value: null, origin: "zoo.cfg:3" },
    { key: "c", value: "" },
  ];
  const notices = [
    ["a", "info"],
    ["b", "warning"],
    ["d", "warn"],
    ["e", "info"],
  ].map(([key, level]) => ({ key, level, message: `on ${key}` }));
  expect(await read({ settings: { settings, notices } })).toEqual({
    name: "zk1",
    notes: ["on d"],
    settings: [
      { key: "a", value: "1", default: "1 or 2", origin: null, remarks: [] },
      { key: "b", value: null, origin: "zoo.cfg:3", remarks: ["on b"] },
      { key: "c", value: "", origin: "start argument", remarks: [] },
    ],
  });
});

test("Apache's effective values take precedence over conf, and conf over properties", async () => {
  const { settings } = await read({
    conf: "tickTime=1\ninitLimit=2\ndataDirSize=1\ndataLogSize=1\nversion=1",
    configuration: { command: "configuration", tick_time: 2000, max_client_cnxns: 60 },
    system_properties: {
      "zookeeper.initLimit": "3",
      "jute.maxbuffer": "4",
      "readonlymode.enabled": "true",
      "znode.container.maxPerMinute": "5",
      "java.home": "/",
    },
  });
  expect(settings.map((each) => [each.key, each.value, each.default, each.origin])).toEqual([
    ["tickTime", "2000", "3000", "file"],
    ["initLimit", "2", undefined, "not reported"],
    ["jute.maxbuffer", "4", "1048575", "file or -D flag"],
    ["readonlymode.enabled", "true", undefined, "file or -D flag"],
    ["znode.container.maxPerMinute", "5", undefined, "file or -D flag"],
    ["maxClientCnxns", "60", "60", "not reported"],
    ["DigestAuthenticationProvider.superDigest", null, undefined, null],
    ["SASLAuthenticationProvider.superPassword", null, undefined, null],
  ]);
});

test.each([
  "ssl.keyStore.password",
  "keyPassphrase",
  "clientSecret",
  "DigestAuthenticationProvider.superDigest",
  "credentials",
  "authToken",
])("%s is masked, and is not checked", async (key) => {
  const script = {
    ...serving(),
    configuration: {},
    system_properties: { [`zookeeper.${key}`]: "x", "zookeeper.connection_throttle_tokens": "5" },
  };
  expect((await read(script)).settings.flatMap(({ value }) => value ?? [])).toEqual(["***", "5"]);
  expect([...(await readDetails(scriptedMember(script))).settings.keys()]).toEqual([
    "connection_throttle_tokens",
  ]);
});

test("a server without a quorum reports no settings", async () => {
  expect(await read({ conf: NOT_SERVING })).toMatchObject({
    settings: [],
    notes: [expect.stringContaining("needs a running server")],
  });
});

test.each([
  [60, 30, false],
  [60, 31, true],
  [0, 900, false],
  [60, 0, false],
  [60, undefined, true],
])("with a limit of %d and %s connections, the setup lists them: %s", async (limit, count, isListed) => {
  const member = scriptedMember({
    ...serving("leader", { num_alive_connections: count }),
    conf: `maxClientCnxns=${limit}\npeerType=0\nsecureClientPort=-1\nminSessionTimeout=-1`,
  });
  const monitor = new MemberMonitor(member);
  await monitor.refresh();
  const setup = await readSetup(monitor);
  expect(member.queries.includes("connections")).toBe(isListed);
  expect([...setup.settings.keys()]).toEqual(["maxClientCnxns", "minSessionTimeout"]);
  monitor.wordFailures.clear();
  expect(setup.wordFailures.has("envi")).toBe(true);
});

const remarksOn = (key: string, values: (string | null)[], remarks: string[] = []) =>
  withRemarks(
    values.map((value, at) => ({
      name: `zk${at}`,
      notes: [],
      settings: [{ key, value, origin: null, remarks }],
    })),
  ).map(({ settings }) => settings[0]!.remarks);

test.each([
  ["forceSync", "no", "yes"],
  ["forceSync", "false", "true"],
  ["skipACL", "yes", "no"],
  ["skipACL", "true", "false"],
  ["maxClientCnxns", "0", "60"],
  ["autopurge.purgeInterval", "0h", "0.5h"],
  ["4lw.commands.whitelist", "srvr, *", "srvr"],
  ["dataDir", "/tmp/zk", "/tmpfs/tmp/zk"],
  ["digest.enabled", "false", null],
])("%s=%s gets one remark, and %s none", (key, risky, safe) => {
  expect(remarksOn(key, [risky])).toEqual([[expect.any(String)]]);
  expect(remarksOn(key, [risky], ["own"])).toEqual([["own"]]);
  expect(remarksOn(key, [safe])).toEqual([[]]);
});

test("members differ only in shared values that both report, whatever their spelling", () => {
  expect(remarksOn("sslQuorum", ["no", "false", null]).flat()).toEqual([]);
  expect(remarksOn("sslQuorum", ["yes", "true"]).flat()).toEqual([]);
  expect(remarksOn("clientPort", ["1", "2"]).flat()).toEqual([]);
  expect(remarksOn("tickTime", ["1", "1", "2"], ["own"])[0]).toEqual([
    "own",
    "zk2 has 2. All members should agree.",
  ]);
});

test("a superuser that only one of two Apache servers has is marked on both", async () => {
  const key = "DigestAuthenticationProvider.superDigest";
  const members = await Promise.all(
    [{}, { [`zookeeper.${key}`]: "super:hash" }].map((system_properties) =>
      read({ configuration: {}, system_properties }),
    ),
  );
  expect(withRemarks(members).map(({ settings }) => settings.find((each) => each.key === key))).toMatchObject(
    [
      { value: null, remarks: [expect.stringContaining("has a value")] },
      { value: "***", remarks: [expect.stringContaining("has no value")] },
    ],
  );
});
