import { afterEach, describe, expect, test, vi } from "vitest";
import { ADMIN_WORD } from "../../../../src/protocol/admin-location.ts";
import { checkAdminTls, openAdminTls } from "../../../../src/server/admin/admin-tls.ts";
import { ClientPort } from "../../../../src/server/clients/client-port.ts";
import { prepareClientTls } from "../../../../src/server/clients/client-tls.ts";
import { fourLetterWords } from "../../../../src/server/clients/four-letter-words.ts";
import { ResourceWatch } from "../../../../src/server/observability/resource-watch.ts";
import { TlsEndpoint } from "../../../../src/transport/tls/tls-endpoint.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { TestCa } from "../../../support/security/test-ca.ts";
import { startWithAdmin } from "../../../support/servers/admin-server.ts";
import {
  assembleServer,
  configOf,
  holdGate,
  newPorts,
  serverParts,
} from "../../../support/servers/server-parts.ts";
import { newConnection, newEndpoint } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

describe("TLS", () => {
  test.each([
    [{ "admin.portUnification": "true" }, "admin.portUnification needs a key"],
    [
      {
        "admin.forceHttps": "true",
        "admin.needClientAuth": "true",
        "ssl.quorum.keyStore.location": "/key.pem",
      },
      "needs trusted CAs",
    ],
  ])("with %j fails the check of a standalone server, and warns a member", async (entries, message) => {
    const { ports, log } = await assembleServer();
    const given = configOf({ "admin.enableServer": "true", ...entries });
    const config = {
      ...given,
      tls: { ...given.tls, quorum: { ...given.tls.quorum, serverTrustStoreLocation: "/members.pem" } },
    };
    await expect(checkAdminTls(config, ports)).rejects.toThrow(message);
    await checkAdminTls({ ...config, ensemble: { ...config.ensemble, isDistributed: true } }, ports);
    expect(log.warn).toHaveBeenLastCalledWith({}, expect.stringContaining(message));
  });

  test("without a key leaves a unified port plain, but never a secure port", async () => {
    const { ports } = await assembleServer();
    expect(await prepareClientTls(configOf({ "client.portUnification": "true" }), ports)).toBeUndefined();
    const config = configOf();
    await expect(
      prepareClientTls({ ...config, clients: { ...config.clients, securePort: 2 } }, ports),
    ).rejects.toThrow("cannot be set up");
  });

  test.each([true, false])(
    "on a moved port drops handshakes without a quorum, unless it holds clients (%s)",
    async (isHolding) => {
      const listen = vi.fn(newPorts().listen);
      const port = new ClientPort(
        serverParts({
          ports: { listen },
          config: { clients: { dropsHandshakesWhileNotServing: true } },
          view: { isServing: () => false },
          hold: holdGate(() => isHolding),
        }),
        true,
      );
      await port.open({ host: "127.0.0.1", port: 1 }, newEndpoint());
      port.move({ host: "127.0.0.2", port: 1 });
      await nextTurn();
      const [{ host, tls }] = listen.mock.lastCall!;
      expect([host, tls!.dropsEarly()]).toEqual(["127.0.0.2", !isHolding]);
    },
  );

  test.each([
    [{}, false],
    [{ certificate: {} }, true],
  ])("with %j shows the details of problems: %s", async (encryption, isTrusted) => {
    const problems = vi.fn();
    await fourLetterWords(
      serverParts({ resources: { problems } }, { "4lw.commands.whitelist": "mntr" }),
    ).respond(
      ADMIN_WORD,
      new Uint8Array(0),
      newConnection({
        encryption,
        sendPart() {},
      }),
    );
    expect(problems.mock.calls).toEqual([[isTrusted]]);
  });
});

test.each([
  ["client", "ssl.", 1],
  ["quorum", "ssl.quorum.", 0],
])("the AdminServer reloads the %s stores only if their own port does", async (stores, prefix, count) => {
  const disk = newDisk();
  disk.put("/key.pem", Buffer.from(new TestCa().issue("server")));
  const { ports } = await assembleServer({}, { disk });
  const watchFiles = vi.spyOn(TlsEndpoint.prototype, "watchFiles").mockReturnValue();
  const config = configOf({
    "admin.forceHttps": "true",
    "admin.tlsStores": stores,
    [`${prefix}keyStore.location`]: "/key.pem",
    "client.certReload": "true",
    sslQuorumReloadCertFiles: "false",
  });
  (await openAdminTls(config, ports))!.close();
  expect(watchFiles).toHaveBeenCalledTimes(count);
});

test("admin.needClientAuth does not show the details of problems over plain HTTP", async () => {
  const disk = newDisk();
  const ca = new TestCa();
  disk.put("/key.pem", Buffer.from(ca.issue("server")));
  disk.put("/ca.pem", Buffer.from(ca.pem));
  const entries = {
    "admin.needClientAuth": "true",
    "admin.portUnification": "true",
    "ssl.quorum.keyStore.location": "/key.pem",
    "ssl.quorum.trustStore.location": "/ca.pem",
  };
  const { http } = await startWithAdmin(entries, { disk });
  const problems = vi.spyOn(ResourceWatch.prototype, "problems");
  await (await http("/commands/timeline")).text();
  expect(problems).toHaveBeenCalledWith(false);
});
