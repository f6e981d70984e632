import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../../sim/virtual/virtual-config.ts";
import type { EnsembleSettings } from "../../../../../src/config/config.ts";
import { configFromEntries } from "../../../../../src/config/load.ts";
import { encodeInitialMessage } from "../../../../../src/protocol/election-wire.ts";
import { HeldLink } from "../../../../../src/server/ensemble/security/held-link.ts";
import { PeerAuthorizer } from "../../../../../src/server/ensemble/security/peer-authorizer.ts";
import { PrincipalHosts } from "../../../../../src/server/ensemble/security/principal-hosts.ts";
import {
  closeCredentials,
  openCredentials,
} from "../../../../../src/server/ensemble/security/quorum-credentials.ts";
import { QuorumSecurity } from "../../../../../src/server/ensemble/security/quorum-security.ts";
import { SILENT_LOG } from "../../../../../src/server/start-server.ts";
import type { TlsEndpoint } from "../../../../../src/transport/tls/tls-endpoint.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { FakeNetLink } from "../../../../support/core/fake-net-link.ts";
import { membershipOf } from "../../../../support/core/membership.ts";
import { newDisk } from "../../../../support/data/storage.ts";
import { HeldCalls, nextTurn } from "../../../../support/held-calls.ts";
import type { Overrides } from "../../../../support/override.ts";
import { TestCa } from "../../../../support/security/test-ca.ts";
import { newConfig, newPorts } from "../../../../support/servers/server-parts.ts";
import { RecordedLog } from "../../../../support/servers/test-server.ts";

const BASE = virtualConfig({ dataDir: "/data", clientPort: "0" });
const VIEW = { committed: membershipOf([1, 2]), lastSeen: null };

afterEach(() => void vi.restoreAllMocks());

async function secured(settings: Overrides<EnsembleSettings>, quorum = {}) {
  const [clock, log, network] = [new VirtualClock(), new RecordedLog(), { listen: vi.fn(), dial: vi.fn() }];
  const config = newConfig({ ensemble: { electionReadTimeoutMs: 1000, ...settings }, tls: { quorum } });
  const security = await QuorumSecurity.open(config, newPorts({ clock, timer: clock, log, network }), VIEW);
  return { security, network, log, elections: security.electionNetwork(() => Buffer.of(1)) };
}

test("a link that a reconfig shows to be another server's is closed and logged", async () => {
  const { security, log } = await secured({});
  const link = new FakeNetLink();
  vi.spyOn(PeerAuthorizer.prototype, "review").mockImplementation((reject) =>
    reject(new HeldLink(link), "wrong host"),
  );
  security.setView(VIEW);
  expect(link.isDestroyed).toBe(true);
  expect(log.messages("warn")).toEqual([expect.stringContaining("wrong host")]);
});

test.each([
  [true, false],
  [false, true],
])(
  "a dialer's names are not read with the verification of servers %s and of clients %s",
  async (verifiesServerName, verifiesClientName) => {
    const { elections, network } = await secured({}, { verifiesServerName, verifiesClientName });
    const accepted = vi.fn(() => ({ received() {}, closed() {} }));
    await elections.listen({ host: "h1", port: 1 }, accepted);
    const certificate = {
      get alternativeNames() {
        throw new Error("the names were read");
      },
    };
    network.listen.mock
      .lastCall![1](Object.assign(new FakeNetLink(), { certificate }))
      .received(encodeInitialMessage(2, [{ host: "h2", port: 1 }], 1));
    await nextTurn();
    expect(accepted).toHaveBeenCalledOnce();
  },
);

test("a dialer waits for the canonical name of its peer", async () => {
  const [lookups, link] = [new HeldCalls(), new FakeNetLink()];
  vi.spyOn(PrincipalHosts.prototype, "refresh").mockImplementation(lookups.call);
  const { elections, network } = await secured({ sasl: { isEnabled: true, canonicalizesHosts: true } });
  elections.dial({ to: { host: "h2", port: 1 }, timeoutMs: 1 }, vi.fn(), vi.fn());
  network.dial.mock.lastCall![1](link);
  await nextTurn();
  expect(link.sent).toHaveLength(0);
  await lookups.resolve(0);
  expect(link.sent).toHaveLength(1);
});

test.each([true, false])(
  "the stores are watched only if that is configured (%s), and not after a failed login",
  async (reloadsCertificates) => {
    const [clock, disk, ca, tlsEndpoints] = [
      new VirtualClock(),
      newDisk(),
      new TestCa(),
      new Set<TlsEndpoint>(),
    ];
    disk.put("/tls/key.pem", Buffer.from(ca.issue("server")));
    disk.put("/tls/ca.pem", Buffer.from(ca.pem));
    const quorum = {
      ...BASE.tls.quorum,
      keyStoreLocation: "/tls/key.pem",
      trustStoreLocation: "/tls/ca.pem",
    };
    const ports = newPorts({
      disk,
      clock: { now: () => ({ ...clock.now(), wallMs: Date.now() }) },
      timer: clock,
      log: SILENT_LOG,
      tlsEndpoints,
    });
    const open = (server: null) =>
      openCredentials(
        newConfig({
          tls: { quorum },
          ensemble: {
            isDistributed: true,
            hasTls: true,
            reloadsCertificates,
            saslLogins: { server, learner: null },
          },
        }),
        ports,
      );
    const credentials = await open(null);
    const read = vi.spyOn(disk, "readFile");
    await clock.advance(60_000);
    closeCredentials(credentials);
    expect(read.mock.calls.length > 0).toBe(reloadsCertificates);
    // An invalid section fails the login after the stores have been opened.
    await expect(open(undefined as never)).rejects.toThrow();
    expect(tlsEndpoints.size).toBe(0);
  },
);

const JAAS =
  'QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_peer="s3cr3t"; };';

test("the wait for a peer's optional login grows with tickTime", async () => {
  const dataDir = directoryWith({ myid: "1", jaas: JAAS });
  const config = configFromEntries({
    dataDir,
    clientPort: "0",
    tickTime: "6000",
    initLimit: "10",
    syncLimit: "5",
    "server.1": "127.0.0.1:1:2",
    "server.2": "127.0.0.1:3:4",
    "quorum.auth.enableSasl": "true",
    "java.security.auth.login.config": join(dataDir, "jaas"),
  });
  const listen = vi.fn();
  const after = vi.fn((_delayMs: number) => () => {});
  const ports = newPorts({ network: { listen }, timer: { after }, log: SILENT_LOG });
  const security = await QuorumSecurity.open(config, ports, {
    committed: config.ensemble.membership!,
    lastSeen: null,
  });
  onTestFinished(() => security.close());
  await security.learnerNetwork().listen({ host: "127.0.0.1", port: 1 }, () => expect.unreachable());
  listen.mock.calls[0]![1]({}).received(Buffer.alloc(8));
  await new Promise(setImmediate);
  expect(after.mock.calls.map(([delayMs]) => delayMs)).toEqual([60_000, 3000]);
});
