import { describe, expect, test } from "vitest";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import { loopbackProblem } from "../../../../src/server/startup/loopback-name.ts";
import { openPortsLine } from "../../../../src/server/startup/open-ports.ts";
import { portConflict } from "../../../../src/server/startup/own-ports.ts";
import { startFailure } from "../../../../src/server/startup/start-failure.ts";
import { joiningConfig } from "../../../support/servers/server-parts.ts";

const MEMBER = {
  initLimit: "10",
  syncLimit: "5",
  "server.1": "127.0.0.1:2888:3888",
  "server.2": "127.0.0.1:2889:3889",
  "server.3": "127.0.0.1:2890:3890",
};
const CLIENTS = {
  clientPortAddress: "127.0.0.1",
  secureClientPort: "2281",
  secureClientPortAddress: "192.0.2.1",
  "ssl.keyStore.location": "key.pem",
};
const QUORUM_TLS = { sslQuorum: "true", "ssl.quorum.keyStore.location": "key.pem" };
const UNBOUND = { clientPort: null, secureClientPort: null, adminPort: null };
const configOf = (entries: object) => virtualConfig({ dataDir: "/data", clientPort: "2181", ...entries }, 1);

describe("the list of open ports", () => {
  test.each([
    [{}, "127.0.0.1", "this machine, plain, no authentication"],
    [{ quorumListenOnAllIPs: "true" }, "*", "network, plain, no authentication"],
    [QUORUM_TLS, "127.0.0.1", "this machine, TLS, certificate required"],
    [{ ...QUORUM_TLS, "ssl.quorum.clientAuth": "want" }, "127.0.0.1", "this machine, TLS, no authentication"],
    [
      { ...QUORUM_TLS, portUnification: "true" },
      "127.0.0.1",
      "this machine, plain or TLS, no authentication",
    ],
  ])("describes a voter with %j", (entries, host, rules) => {
    expect(openPortsLine(configOf({ ...MEMBER, observerMasterPort: "2191", ...entries }), UNBOUND)).toBe(
      `open ports: election ${host}:3888 (${rules}); quorum ${host}:2888 (${rules}); observer master ${host}:2191 (${rules})`,
    );
  });

  test("has only the election port of an observer", () => {
    const config = configOf({
      ...MEMBER,
      observerMasterPort: "2191",
      "server.1": "127.0.0.1:2888:3888:observer",
    });
    expect(openPortsLine(config, UNBOUND)).toMatch(/^open ports: election [^;]+$/);
  });

  test("uses each TLS port's own settings", () => {
    const config = configOf({
      ...CLIENTS,
      ...QUORUM_TLS,
      "admin.forceHttps": "true",
      "admin.serverAddress": "::1",
    });
    expect(openPortsLine(config, { ...UNBOUND, secureClientPort: 2281, adminPort: 8080 })).toBe(
      "open ports: secure client 192.0.2.1:2281 (network, TLS, certificate required); admin [::1]:8080 (this machine, TLS, no authentication)",
    );
  });
});

test.each([
  ["192.0.2.1", true],
  ["127.0.0.1", false],
  ["0.0.0.0", true],
  ["::", true],
])("an admin port on %s conflicts with the secure port: %s", (address, expected) => {
  const config = configOf({
    ...CLIENTS,
    "admin.enableServer": "true",
    "admin.serverPort": "2281",
    "admin.serverAddress": address,
  });
  expect(portConflict(config) !== undefined).toBe(expected);
});

describe.each([
  ["clientPort", "127.0.0.1", 2181],
  ["secureClientPort", "192.0.2.1", 2281],
])("a failure to open %s", (key, host, port) => {
  const foreign = `${key}Address is not an address of this machine`;
  test.each([
    ["listen", "EADDRINUSE", `the port is in use; stop what uses it or choose another ${key}`],
    ["bind", "EACCES", `the port needs privileges; choose a ${key} of at least 1024`],
    ["listen", "EADDRNOTAVAIL", foreign],
    ["getaddrinfo", "ENOTFOUND", foreign],
    ["getaddrinfo", "EAI_AGAIN", foreign],
    ["listen", "EMFILE", "EMFILE"],
  ])("is explained for %s %s", (syscall, code, text) => {
    const cause = Object.assign(new Error(code), { syscall, code, port });
    expect(startFailure(cause, configOf(CLIENTS))).toMatchObject({
      exitCode: 1,
      cause,
      message: `cannot listen on ${host}:${port}: ${text}`,
    });
  });
});

test.each([
  [["127.0.0.1"], "192.0.2.2:2181", true],
  [["127.0.0.1", "192.0.2.1"], "192.0.2.2:2181", false],
  [["127.0.0.1"], "[::1]:2181", false],
  [["127.0.0.1"], "0.0.0.0:2181", false],
])("a member on %j cannot be reached by its seed %s: %s", async (hosts, seed, expected) => {
  const config = joiningConfig({
    files: { serverId: 1 },
    ensemble: { isDistributed: true, membership: null },
    joining: { own: { addresses: hosts.map((host) => ({ host })) }, seeds: [seed] },
  });
  const problem = await loopbackProblem(config, async (host) => (host.startsWith("[") ? [] : [host]));
  expect(problem !== undefined).toBe(expected);
});
