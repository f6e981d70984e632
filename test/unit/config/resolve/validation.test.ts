import { describe, expect, test } from "vitest";
import type { Config } from "../../../../src/config/config.ts";
import type { ConfigProblem } from "../../../../src/config/config-error.ts";
import { resolveConfig } from "../../../../src/config/resolve/resolve-config.ts";
import { allOptions } from "../../../../src/config/schema.ts";
import { parseJvmFlags, readSettings } from "../../../../src/config/settings.ts";

/** Resolves a zoo.cfg at /etc/zk/zoo.cfg with the other files given by path. */
function resolve(
  lines: string,
  files: Readonly<Record<string, string>> = {},
  flags: readonly string[] = [],
): Config {
  const configFile = "/etc/zk/zoo.cfg";
  return resolveConfig({
    configFile,
    settings: readSettings(configFile, Buffer.from(lines)),
    flags: parseJvmFlags(flags),
    readFile: (path) => (Object.hasOwn(files, path) ? Buffer.from(files[path] ?? "") : undefined),
  });
}

const STANDALONE = "dataDir=/data\nclientPort=2181\n";
const ENSEMBLE = `${STANDALONE}initLimit=10\nsyncLimit=5\n`;
const THREE = "server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n";
const MYID = { "/data/myid": "1\n" };
const DYNAMIC = "dynamicConfigFile=/etc/zk/zoo.cfg.dynamic\n";

/**
 * The cases of configuration 1.5 that files and flags can cause: zoo.cfg lines, other files, and the expected message.
 */
const REJECTED: readonly (readonly [
  circumstance: string,
  lines: string,
  files: Readonly<Record<string, string>>,
  expected: string,
])[] = [
  ["dataDir absent", "clientPort=2181\n", {}, "dataDir is not set"],
  [
    "dataDir in other letters",
    "clientPort=2181\ndatadir=/data\n",
    {},
    "/etc/zk/zoo.cfg line 2: dataDir: dataDir is not set. This line has datadir: write dataDir",
  ],
  ["dataDir empty", "dataDir=\nclientPort=2181\n", {}, "dataDir is not set"],
  [
    "a bad integer, with file and line",
    "dataDir=/data\nclientPort = abc\n",
    {},
    '/etc/zk/zoo.cfg line 2: clientPort=abc: For input string: "abc" (allowed: 0..65535)',
  ],
  [
    "clientPortAddress without clientPort",
    "dataDir=/data\nclientPortAddress=10.0.0.1\n",
    {},
    "clientPortAddress is set but clientPort is not set",
  ],
  [
    "secureClientPortAddress without secureClientPort",
    `${STANDALONE}secureClientPortAddress=10.0.0.1\n`,
    {},
    "secureClientPortAddress is set but secureClientPort is not set",
  ],
  ["tickTime=0", `${STANDALONE}tickTime=0\n`, {}, "tickTime is not set"],
  [
    "min above max session timeout",
    `${STANDALONE}tickTime=1000\nminSessionTimeout=20001\n`,
    {},
    "minSessionTimeout=20001: minSessionTimeout must not be larger than maxSessionTimeout (allowed: 0..20000 ms)",
  ],
  ["electionAlg=1", `${STANDALONE}electionAlg=1\n`, {}, "Invalid electionAlg value. Only 3 is supported."],
  ["bad peerType", `${STANDALONE}peerType=watcher\n`, {}, "Unrecognised peertype: watcher"],
  [
    "bad boolean in a named key",
    `${STANDALONE}reconfigEnabled=on\n`,
    {},
    "Invalid option on for reconfigEnabled. Choose 'true' or 'false.'",
  ],
  ["bad purge suffix", `${STANDALONE}autopurge.purgeInterval=10x\n`, {}, "Illegal time interval suffix: 10x"],
  [
    "unknown metrics provider",
    `${STANDALONE}metricsProvider.className=x.Y\n`,
    {},
    "metrics provider class was not found",
  ],
  [
    "serverRequireSasl without enableSasl",
    `${STANDALONE}quorum.auth.serverRequireSasl=true\n`,
    {},
    "quorum.auth.enableSasl is disabled, so cannot enable quorum.auth.serverRequireSasl",
  ],
  [
    "learnerRequireSasl without enableSasl",
    `${STANDALONE}quorum.auth.learnerRequireSasl=true\n`,
    {},
    "quorum.auth.enableSasl is disabled, so cannot enable quorum.auth.learnerRequireSasl",
  ],
  [
    "serverRequireSasl without learnerRequireSasl",
    `${STANDALONE}quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n`,
    {},
    "quorum.auth.learnerRequireSasl is disabled, so cannot enable quorum.auth.serverRequireSasl",
  ],
  [
    "ensemble key beside dynamicConfigFile",
    `${ENSEMBLE}${DYNAMIC}weight.1=1\n`,
    { ...MYID, "/etc/zk/zoo.cfg.dynamic": THREE },
    "parameter: weight.1 must be in a separate dynamic config file",
  ],
  ["dynamic file missing", `${ENSEMBLE}${DYNAMIC}`, MYID, "Error processing /etc/zk/zoo.cfg.dynamic"],
  [
    "version inside the dynamic file",
    `${ENSEMBLE}${DYNAMIC}`,
    { ...MYID, "/etc/zk/zoo.cfg.dynamic": `${THREE}version=1\n` },
    "dynamic file shouldn't have version inside",
  ],
  [
    "other key inside the dynamic file",
    `${ENSEMBLE}${DYNAMIC}`,
    { ...MYID, "/etc/zk/zoo.cfg.dynamic": `${THREE}tickTime=1\n` },
    "/etc/zk/zoo.cfg.dynamic line 4: tickTime=1: Unrecognised parameter: tickTime",
  ],
  [
    "a letter that cannot be seen in the dynamic file",
    `${ENSEMBLE}${DYNAMIC}`,
    { ...MYID, "/etc/zk/zoo.cfg.dynamic": `${THREE}\u00a0server.4=d:1:2\n` },
    "line 4: \\u00a0server.4=d:1:2: Unrecognised parameter: \\u00a0server.4. It contains an invisible character: type the line again",
  ],
  [
    "one server by two names",
    `${ENSEMBLE}${THREE}server.01=d:1:2\n`,
    MYID,
    "line 8: server.01=d:1:2: server.01 is the same as server.1: remove one of the lines",
  ],
  ["distributed without myid", `${ENSEMBLE}${THREE}`, {}, "myid file is missing"],
  [
    "myid is not a number",
    `${ENSEMBLE}${THREE}`,
    { "/data/myid": "one\n" },
    "/data/myid line 1: serverid one is not a number",
  ],
  [
    "myid with a letter that cannot be seen",
    STANDALONE,
    { "/data/myid": "\n1\u200b\n" },
    "/data/myid line 2: serverid 1\\u200b is not a number. Write the N of this server's line server.N",
  ],
  [
    "a comment after a number",
    "dataDir=/data\ntickTime=2000 # ms\n",
    {},
    'tickTime=2000 # ms: For input string: "2000 # ms" (allowed: 1 or more ms). A comment cannot follow a value',
  ],
  [
    "a part that another program has added in UTF-16",
    `dataDir=/data\r\n${[..."clientPort=1\r\n"].join("\0")}\0`,
    {},
    "/etc/zk/zoo.cfg line 2: there are zero bytes between the letters",
  ],
  ["myid empty", STANDALONE, { "/data/myid": "" }, "serverid null is not a number"],
  ["initLimit absent", `${STANDALONE}syncLimit=5\n${THREE}`, MYID, "initLimit is not set"],
  [
    "initLimit misspelt",
    `${STANDALONE}initLimt=5\nsyncLimit=5\n${THREE}`,
    MYID,
    "initLimit is not set. This line has initLimt: write initLimit",
  ],
  ["syncLimit 0", `${STANDALONE}initLimit=5\nsyncLimit=0\n${THREE}`, MYID, "syncLimit is not set"],
  [
    "observers but no participant",
    `${ENSEMBLE}server.1=a:1:2:observer\n`,
    MYID,
    "Observers w/o participants is an invalid configuration",
  ],
  [
    "one participant and an observer",
    `${ENSEMBLE}server.1=a:1:2\nserver.2=b:1:2:observer\n`,
    MYID,
    "Observers w/o quorum is an invalid configuration",
  ],
  [
    "standaloneEnabled=false and no participant",
    `${ENSEMBLE}standaloneEnabled=false\n`,
    MYID,
    "standaloneEnabled = false then number of participants should be >0",
  ],
  ["one port only", `${ENSEMBLE}server.1=a:2888\n`, MYID, "a:2888 does not have the form server_config or"],
  ["five parts", `${ENSEMBLE}server.1=a:1:2:observer:x\n`, MYID, "does not have the form server_config"],
  ["three client parts", `${ENSEMBLE}server.1=a:1:2;3;4;5\n`, MYID, "does not have the form server_config"],
  ["non-numeric quorum port", `${ENSEMBLE}server.1=a:x:3888\n`, MYID, "Address unresolved: a:x"],
  ["non-numeric election port", `${ENSEMBLE}server.1=a:2888:y\n`, MYID, "Address unresolved: a:y"],
  ["non-numeric client port", `${ENSEMBLE}server.1=a:2888:3888;h:z\n`, MYID, "Address unresolved: h:z"],
  ["port out of range", `${ENSEMBLE}server.1=a:70000:3888\n`, MYID, "port out of range:70000"],
  [
    "unclosed bracket",
    `${ENSEMBLE}server.1=[::1:2888:3888\n`,
    MYID,
    "starts with '[' but has no matching ']:'",
  ],
  ["nothing after the bracket", `${ENSEMBLE}server.1=[::1]:\n`, MYID, "doesn't have a port after colon"],
  ["bad role", `${ENSEMBLE}server.1=a:1:2:leader\n`, MYID, "Unrecognised peertype: leader"],
  [
    "quorum port = election port",
    `${ENSEMBLE}server.3=a:2888:2888\n`,
    MYID,
    "/etc/zk/zoo.cfg line 5: server.3=a:2888:2888: Client and election port must be different! Please update the configuration file on server.3",
  ],
  ["non-numeric id", `${ENSEMBLE}server.x=a:1:2\n`, MYID, 'server.x=a:1:2: For input string: "x"'],
  ["an id no number can hold", `${ENSEMBLE}server.9999999999999999999=a:1:2\n`, MYID, "is too large"],
  [
    "several addresses while the feature is off",
    `${ENSEMBLE}server.7=a:1:2|b:1:2\n`,
    MYID,
    "Multiple address feature is disabled, but multiple addresses were specified for sid 7",
  ],
  [
    "addresses with different roles",
    `${ENSEMBLE}multiAddress.enabled=true\nserver.1=a:1:2:observer|b:1:2:participant\n`,
    MYID,
    "Multiple addresses should have similar roles: observer vs participant",
  ],
  ["participant in no group", `${ENSEMBLE}${THREE}group.1=1:2\n`, MYID, "Server 3 is not in a group"],
  [
    "participant in no group, weights only",
    `${ENSEMBLE}${THREE}weight.1=2\n`,
    MYID,
    "Server 1 is not in a group",
  ],
  [
    "server in two groups",
    `${ENSEMBLE}${THREE}group.1=1:2\ngroup.2=2:3\n`,
    MYID,
    "Server 2 is in multiple groups",
  ],
  [
    "group of a server without a line",
    `${ENSEMBLE}${THREE}group.1=1:2:3:4\n`,
    MYID,
    "there is no line server.4",
  ],
  [
    "weights that make no quorum",
    `${ENSEMBLE}${THREE}group.1=1:2:3\nweight.1=0\nweight.2=0\nweight.3=0\n`,
    MYID,
    "The groups and weights make no quorum: not even all participants together are one",
  ],
  [
    "a negative weight",
    `${ENSEMBLE}${THREE}group.1=1:2:3\nweight.1=-1\n`,
    MYID,
    "weight.1=-1: A weight must not be negative: -1",
  ],
  ["group of no numbers", `${ENSEMBLE}${THREE}group.1=1:b:3\n`, MYID, 'group.1=1:b:3: For input string: "b"'],
  [
    "clientPort contradicts the own server line",
    `${ENSEMBLE}server.1=a:1:2;2182\nserver.2=b:1:2\nserver.3=c:1:2\n`,
    MYID,
    "client address for this server (id = 1) in static config file is 0.0.0.0:2181 is different from client address found in dynamic file: 0.0.0.0:2182",
  ],
  [
    "clientPortAddress contradicts the own server line",
    `${ENSEMBLE}clientPortAddress=10.0.0.1\nserver.1=a:1:2;10.0.0.2:2181\nserver.2=b:1:2\nserver.3=c:1:2\n`,
    MYID,
    "in static config file is 10.0.0.1:2181 is different from client address found in dynamic file: 10.0.0.2:2181",
  ],
  [
    "secureClientPort contradicts the own server line",
    `${ENSEMBLE}secureClientPort=2281\nserver.1=a:1:2;;2282\nserver.2=b:1:2\nserver.3=c:1:2\n`,
    MYID,
    "secure client address for this server (id = 1) in static config file is 0.0.0.0:2281",
  ],
  [
    "enforce.auth without schemes",
    `${STANDALONE}enforce.auth.enabled=true\n`,
    {},
    "zookeeper.enforce.auth.enabled is true zookeeper.enforce.auth.schemes must be  configured.",
  ],
  [
    "enforce.auth with a scheme that is not there",
    `${STANDALONE}enforce.auth.enabled=true\nenforce.auth.schemes=digest,sasl\n`,
    {},
    "Authentication scheme sasl is not available. (allowed: world, ip, digest)",
  ],
  [
    "SASL required but not there",
    `${STANDALONE}sessionRequireClientSASLAuth=true\n`,
    {},
    "Authentication scheme sasl is not",
  ],
  ["a broken escape", "dataDir=/data\nx=\\u12\n", {}, "/etc/zk/zoo.cfg line 2: Malformed \\uxxxx encoding."],
  [
    "a bad version in the pending configuration",
    `${ENSEMBLE}${DYNAMIC}`,
    { ...MYID, "/etc/zk/zoo.cfg.dynamic": THREE, "/etc/zk/zoo.cfg.dynamic.next": `${THREE}version=xyz\n` },
    '/etc/zk/zoo.cfg.dynamic.next line 4: version=xyz: For input string: "xyz" (allowed: a hexadecimal number)',
  ],
];

/** Matches reasons that already contain advice. */
const DOING = /: (name|write|remove|where)|Choose|Give |Please update|there is no line/;

describe("rejected configurations", () => {
  test.each(REJECTED)("%s", (_circumstance, lines, files, expected) => {
    expect(() => resolve(lines, files)).toThrow(expected);
  });

  test.each(REJECTED)("%s: the message gives the location and advice", (_circumstance, lines, files) => {
    expect(() => resolve(lines, files)).toThrow(
      expect.objectContaining({
        message: expect.stringMatching(/^(\/etc\/zk\/zoo\.cfg|\/data\/myid)/),
        problems: expect.toSatisfy((problems: readonly ConfigProblem[]) =>
          problems.every(({ reason, allowed, advice }) => advice ?? (allowed || DOING.test(reason))),
        ),
      }),
    );
  });
});

/** Cases that only produce a notice. */
const REPORTED: readonly (readonly [
  lines: string,
  files: Readonly<Record<string, string>>,
  level: string,
  expected: string,
])[] = [
  [
    `${STANDALONE}server.1=a:1:2\n`,
    {},
    "error",
    "Invalid configuration, only one server specified (ignoring)",
  ],
  [
    `${STANDALONE}${DYNAMIC}`,
    { "/etc/zk/zoo.cfg.dynamic": "" },
    "error",
    "/etc/zk/zoo.cfg.dynamic names no server: this one serves alone. If it belongs to an ensemble, stop it and copy that file from another member",
  ],
  [
    `${ENSEMBLE}server.1=a:1:2\nserver.2=b:1:2\n`,
    MYID,
    "warn",
    "No server failure will be tolerated. You need at least 3 servers.",
  ],
  [
    `${ENSEMBLE}server.1=a:1:2\nserver.2=b:1:2\nserver.3=A:4:2\n`,
    MYID,
    "warn",
    "server.1 and server.3 have the same address a:2: one of the lines is wrong",
  ],
  [
    `${ENSEMBLE}server.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4\nserver.3=127.0.0.1:1:2\n`,
    MYID,
    "warn",
    "server.1 and server.3 have the same address 127.0.0.1:1: one of the lines is wrong",
  ],
  [
    `${ENSEMBLE}server.1=localhost:1:2;2181\nserver.2=localhost:3:4;2181\nserver.3=localhost:5:6;2183\n`,
    MYID,
    "warn",
    "server.1 and server.2 have the same address localhost:2181: one of the lines is wrong",
  ],
  [
    `${ENSEMBLE}${DYNAMIC}`,
    { ...MYID, "/etc/zk/zoo.cfg.dynamic": `server.2=old:1:2\n${THREE}` },
    "warn",
    "/etc/zk/zoo.cfg.dynamic: server.2 is set twice, with different values: line 3 counts, line 1 does not",
  ],
  [
    `${STANDALONE}\u200btickTime=2000\n`,
    {},
    "warn",
    "line 3: \\u200btickTime is not an option of this server: it contains an invisible character. Retype the line",
  ],
  [
    `${STANDALONE}\n\u00a0server.1=a:1:2\n`,
    {},
    "warn",
    "line 4: \\u00a0server.1 is not an option of this server: it contains an invisible character. Retype the line",
  ],
  [
    `${ENSEMBLE}${THREE}server.4=d:1:2\n`,
    MYID,
    "warn",
    "Non-optimal configuration, consider an odd number of servers.",
  ],
  [
    `${STANDALONE}peerType=observer\n`,
    {},
    "warn",
    "Peer type from servers list (PARTICIPANT) doesn't match peerType (OBSERVER). Defaulting to servers list.",
  ],
  [`${STANDALONE}fooBar=1\n`, {}, "info", "line 3: fooBar is not an option of this server; it has no effect"],
  [
    `${STANDALONE}tickTme=1\n`,
    {},
    "warn",
    "line 3: tickTme is not an option of this server; did you mean tickTime?",
  ],
  [
    `${STANDALONE}snapcount=5\n`,
    {},
    "warn",
    "line 3: snapcount is not an option of this server; did you mean snapCount?",
  ],
  [
    `${STANDALONE}zookeeper.snapCount=5\n`,
    {},
    "warn",
    "line 3: zookeeper.snapCount is not an option of this server; did you mean snapCount?",
  ],
  [
    `${STANDALONE}authProvider.1=com.example.Mine\n`,
    {},
    "warn",
    "authProvider.1=com.example.Mine: there is no such provider here, the scheme is not available",
  ],
  [
    `${STANDALONE}authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n`,
    {},
    "warn",
    "no user can log in by SASL: there is no JAAS file, and sasl.passwordFile is not set",
  ],
  [
    `${STANDALONE}messageTracker.Enabled=true\nmessageTracker.BufferSize=3\n`,
    {},
    "warn",
    "messageTracker.Enabled, messageTracker.BufferSize have no effect: this part of ensembles is not part of this release yet",
  ],
  [
    `${ENSEMBLE}tickTime=2000\ntickTime=3000\n`,
    {},
    "warn",
    "tickTime is set twice, with different values: line 6 counts, line 5 does not",
  ],
];

describe("configurations that are accepted with a notice", () => {
  test.each(REPORTED)("%j", (lines, files, level, expected) => {
    const notices = resolve(lines, files).notices.map((notice) => [notice.level, notice.message]);
    expect(notices).toEqual([[level, expected]]);
  });

  test("a blank line and a comment produce no notice, even after invisible characters", () => {
    const nothing = "\u00a0\n\u200b# tickTime=1\n\u00a0!x\n";
    const files = { ...MYID, "/etc/zk/zoo.cfg.dynamic": `${nothing}${THREE}` };
    expect(resolve(`${nothing}${ENSEMBLE}${DYNAMIC}`, files).notices).toEqual([]);
  });

  test("keys without effect share one notice", () => {
    expect(
      resolve(`${ENSEMBLE}tickTime=2000\nserverCnxnFactory=x\nnio.numWorkerThreads=4\n`).notices,
    ).toEqual([
      {
        level: "info",
        key: undefined,
        message: "accepted without effect: serverCnxnFactory nio.numWorkerThreads",
      },
    ]);
  });

  test("JVM flags are listed in one notice", () => {
    const config = resolve(STANDALONE, {}, [
      "-Xmx1g",
      "-Dzookeeper.snapCount=9",
      "-Djava.net.preferIPv4Stack=true",
      "-server",
    ]);
    expect(config.notices).toEqual([
      {
        level: "info",
        key: undefined,
        message:
          "these JVM flags do not apply to this server and are ignored: -Xmx1g -server -Djava.net.preferIPv4Stack",
      },
    ]);
  });
});

describe("the ensemble's lines", () => {
  test("make this process a member", () => {
    const { ensemble, files } = resolve(`${ENSEMBLE}${THREE}`, { "/data/myid": "2" });
    expect(ensemble.isDistributed).toBe(true);
    expect(files.serverId).toBe(2);
    expect(ensemble.membership).toEqual({
      version: 0,
      hierarchy: null,
      servers: [1, 2, 3].map((id) => ({
        id,
        addresses: [{ host: "abc"[id - 1], quorumPort: 2888, electionPort: 3888 }],
        peerType: "participant",
        client: null,
        secureClient: null,
      })),
    });
    expect(ensemble.connectLimitTicks).toBe(10);
    expect(ensemble.electionReadTimeoutMs).toBe(15_000);
    expect(ensemble.waitForEpochMaxMs).toBe(30_000);
  });

  test("a single one leaves the server standalone, unless that is disabled", () => {
    expect(resolve(`${ENSEMBLE}server.1=a:1:2\n`, MYID).ensemble.isDistributed).toBe(false);
    expect(resolve(`${ENSEMBLE}server.1=a:1:2\nstandaloneEnabled=false\n`, MYID).ensemble.isDistributed).toBe(
      true,
    );
  });

  test("provide this server's client port", () => {
    const lines =
      "dataDir=/data\nssl.keyStore.location=/k.pem\ninitLimit=1\nsyncLimit=1\nserver.1=a:1:2;10.0.0.9:2190;[::1]:2290\nserver.2=b:1:2;2181\n";
    const first = resolve(lines, MYID).clients;
    expect([first.port, first.address, first.securePort, first.secureAddress]).toEqual([
      2190,
      "10.0.0.9",
      2290,
      "::1",
    ]);
    const second = resolve(lines, { "/data/myid": "2" }).clients;
    expect([second.port, second.address, second.securePort]).toEqual([2181, null, null]);
  });

  test("support roles, groups and weights", () => {
    const lines = `${ENSEMBLE}${THREE}server.9=z:1:2:OBSERVER\ngroup.2=3\ngroup.1=1:2\nweight.3=0\n`;
    const { membership, peerType } = resolve(lines, { "/data/myid": "9" }).ensemble;
    expect(peerType).toBe("observer");
    expect(membership?.hierarchy).toEqual({
      groups: [
        { id: 1, members: [1, 2] },
        { id: 2, members: [3] },
      ],
      weights: [{ id: 3, weight: 0 }],
    });
  });

  test("may list several addresses if the option is enabled", () => {
    const { membership } = resolve(
      `${STANDALONE}multiAddress.enabled=true\nserver.1=a:1:2|[::1]:3:4;2181\n`,
    ).ensemble;
    expect(membership?.servers[0]?.addresses.map(({ host }) => host)).toEqual(["a", "::1"]);
  });

  test("come from the dynamic file, whose name gives the version", () => {
    const lines = `${ENSEMBLE}dynamicConfigFile=/etc/zk/zoo.cfg.dynamic.10000000A\n`;
    const files = {
      ...MYID,
      "/etc/zk/zoo.cfg.dynamic.10000000A": THREE,
      "/etc/zk/zoo.cfg.dynamic.next": `${THREE}server.4=d:1:2\nversion=10000000b\n`,
    };
    const { membership, lastSeenMembership } = resolve(lines, files).ensemble;
    expect(membership?.version).toBe(0x1_0000_000a);
    expect(lastSeenMembership?.version).toBe(0x1_0000_000b);
    expect(lastSeenMembership?.servers.length).toBe(4);
  });

  test("an oracle replaces groups", () => {
    const lines = `${ENSEMBLE}server.1=a:1:2\nserver.2=b:1:2\nweight.1=1\noraclePath=/oracle\n`;
    expect(resolve(lines, MYID).ensemble.membership?.hierarchy).toBeNull();
  });
});

describe("schemes", () => {
  const schemesOf = (lines: string, flags: readonly string[] = []) =>
    resolve(STANDALONE + lines, {}, flags).auth;

  test("are world, ip and digest", () => {
    expect(schemesOf("").schemes).toEqual(["world", "ip", "digest"]);
    expect(schemesOf("DigestAuthenticationProvider.enabled=false\n").schemes).toEqual(["world", "ip"]);
  });

  test("more are enabled by the class names of Apache's providers, from the file and from flags", () => {
    const sasl = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n";
    const x509 = "-Dzookeeper.authProvider.x=org.apache.zookeeper.server.auth.X509AuthenticationProvider";
    expect(schemesOf(sasl, [x509]).schemes).toEqual(["world", "ip", "digest", "x509", "sasl"]);
  });

  test("x509 is enabled by a secure port", () => {
    expect(schemesOf("secureClientPort=2281\nssl.keyStore.location=/k.pem\n").schemes).toContain("x509");
  });

  test("can be required", () => {
    expect(schemesOf("").requiredSchemes).toEqual([]);
    expect(schemesOf("enforce.auth.enabled=true\nenforce.auth.schemes=digest, ip\n").requiredSchemes).toEqual(
      ["digest", "ip"],
    );
    expect(schemesOf("enforce.auth.enabled=false\nenforce.auth.schemes=digest\n").requiredSchemes).toEqual(
      [],
    );
  });

  test("SASL super users accumulate", () => {
    expect(schemesOf("superUser=a\nsuperUser.2=b\nsuperUser.x=c\n").saslSuperUsers).toEqual(["a", "b", "c"]);
  });
});

test("system properties are shown as in Apache, with secrets hidden", () => {
  const lines = `${STANDALONE}snapCount=5\nserver.1=a:1:2\nmetricsProvider.httpPort=7000\nssl.keyStore.password=pw\nDigestAuthenticationProvider.superDigest=super:x\nssl.keyStore.passwordPath=/p\n`;
  const { systemProperties } = resolve(lines, {}, [
    "-Dzookeeper.snapCount=9",
    "-Djute.maxbuffer=100",
    "-Dx=y",
  ]);
  expect(systemProperties).toEqual({
    "jute.maxbuffer": "100",
    x: "y",
    "zookeeper.DigestAuthenticationProvider.superDigest": "***",
    "zookeeper.server.1": "a:1:2",
    "zookeeper.snapCount": "5",
    "zookeeper.ssl.keyStore.password": "***",
    "zookeeper.ssl.keyStore.passwordPath": "/p",
  });
});

test.each(
  allOptions()
    .filter(({ type, isNamed }) => type.isSecret && !isNamed)
    .map(({ key }) => key),
)("%s is never shown", (key) => {
  const { systemProperties } = resolve(`${STANDALONE}${key}=hush\n`, {}, [`-Dzookeeper.${key}=hush`]);
  expect(systemProperties).toEqual({ [`zookeeper.${key}`]: "***" });
});

test("values that depend on others", () => {
  const { sessions, storage, requests, log, files } = resolve(
    "dataDir=/data/../data\ntickTime=100\nflushDelay=10\nclientPort=1\nlog.threshold=WARN\nconsole.threshold=DEBUG\n",
    {},
    ["-Djute.maxbuffer=2000000"],
  );
  expect([sessions.timeoutMinMs, sessions.timeoutMaxMs]).toEqual([200, 2000]);
  expect(storage.writeQueuePollTimeMaxMs).toBe(3);
  expect(requests.juteExtraBytes).toBe(2_000_000);
  expect(log.level).toBe("debug");
  expect([files.dataDir, files.dataLogDir]).toEqual(["/data", "/data"]);
});

test.each([
  ["", [], 60_000],
  ["snapCount=100000", [], 0],
  ["snapSizeLimitInKb=1000", [], 0],
  ["", ["-Dzookeeper.snapCount=500"], 0],
  ["snapCount=500\nsnapshot.restTime=2000", [], 2000],
  ["snapshot.restTime=0", [], 0],
  ["snapCount=500\nsnapshot.minInterval=3000", [], 3000],
  ["snapshot.restTime=1\nsnapshot.minInterval=2", [], 2],
  ["snapCount=500", ["-Dzookeeper.snapshot.minInterval=4"], 4],
  ["snapCount=500", ["-Dzookeeper.snapshot.restTime=5"], 5],
])(
  "snapshots have a minimum interval by default only if their frequency is not configured: %j %j",
  (lines, flags, ms) => {
    expect(resolve(`dataDir=/data\nclientPort=1\n${lines}\n`, {}, flags).storage).toMatchObject({
      snapshotMinIntervalMs: ms,
    });
  },
);

/** An invalid value is not reported as missing too, and errors that follow from its default are not reported. */
test.each([
  ["dataDir=/data\nclientPort=x\nclientPortAddress=127.0.0.1\n"],
  ["dataDir=/data\nsecureClientPort=x\nsecureClientPortAddress=127.0.0.1\n"],
  [`${STANDALONE}minSessionTimeout=70000\nmaxSessionTimeout=x\n`],
  [`${STANDALONE}minSessionTimeout=70000\ntickTime=x\n`],
  [`${STANDALONE}quorum.auth.enableSasl=x\nquorum.auth.serverRequireSasl=true\n`],
  [`${STANDALONE}initLimit=x\nsyncLimit=5\n${THREE}`],
  [`${STANDALONE}initLimit=5\nsyncLimit=x\n${THREE}`],
  [`${ENSEMBLE}standaloneEnabled=false\nserver.1=a\n`],
  [`${ENSEMBLE}standaloneEnabled=false\ndynamicConfigFile=/none\n`],
])("%j has one mistake, and exactly one is reported", (lines) => {
  const one = expect.objectContaining({ problems: [expect.anything()] });
  expect(() => resolve(lines, MYID)).toThrow(one);
});
