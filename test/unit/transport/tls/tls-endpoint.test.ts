import type { Socket } from "node:net";
import { describe, expect, it } from "vitest";
import { SharedReader } from "../../../../src/transport/sockets/accepted-socket.ts";
import { HANDSHAKE_MS } from "../../../../src/transport/tls/handshake.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../../src/transport/tls/tls-settings.ts";
import { handshake, outcome, side, socketPair } from "../../../support/security/tls-sides.ts";

describe("settings", () => {
  it.each([
    ["TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384", "TLSv1.2"],
    ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "TLSv1.2"],
    ["TLS_AES_128_GCM_SHA256", "TLSv1.3"],
  ])("negotiates %s and nothing else", async (suite, protocol) => {
    const server = await side({ cipherSuites: ["SSL_RSA_WITH_RC4_128_MD5", suite] });
    expect(
      (await handshake(server, await side({ cipherSuites: ["TLS_AES_256_GCM_SHA384", suite] }))).atServer,
    ).toBe(`ok CN=good ${protocol} ${suite}`);
    expect(server.lines).toEqual([expect.stringContaining("RC4_128_MD5 is unknown or no longer safe")]);
  });

  it.each([
    [{ enabledProtocols: ["TLSv1.3"] }, { protocol: "TLSv1.2" }, "no TLS version in common"],
    [
      { cipherSuites: ["TLS_AES_128_GCM_SHA256"] },
      { cipherSuites: ["TLS_AES_256_GCM_SHA384"] },
      "no cipher suite in common",
    ],
  ])("reports to both sides that %j and %j are incompatible", async (server, client, message) => {
    const line = expect.stringContaining(message);
    expect(await handshake(await side(server), await side(client))).toEqual({
      atServer: line,
      atClient: line,
    });
  });

  it.each([
    [{ checksOcsp: true }, "ssl.ocsp=true is not supported"],
    [{ checksCrl: true }, "name it in ssl.crl.location"],
    [{ crlLocation: "trust" }, "trust cannot be used: it holds no readable revocation list"],
    [{ keyStoreLocation: null }, "set ssl.keyStore.location"],
    [{ protocol: "TLSv1" }, "ssl.protocol=TLSv1 is not supported"],
    [{ enabledProtocols: ["TLSv1.2", "TLS1.3"] }, "TLS1.3 is not supported"],
    [{ protocol: "TLSv1.2", cipherSuites: ["TLS_AES_128_GCM_SHA256"] }, "no usable suite for TLSv1.2"],
  ])("rejects %j by name", async (settings, message) => {
    await expect(side(settings)).rejects.toThrow(message);
  });
});

describe("first bytes", () => {
  it.each([false, true])(
    "hands a plain connection over with all its bytes (silent at first: %s)",
    async (isSilent) => {
      const server = await side();
      const { dialed, accepted } = await socketPair();
      const text = "ruok".padEnd(200_000, "abc");
      let received = "";
      const ended = outcome((observer) => {
        const plain = (socket: Socket) => {
          const adopted = new SharedReader().adopt(socket, (bytes) => {
            received += bytes;
          });
          adopted.on("end", () => adopted.end(() => observer.failed("end", { code: "", reason: "" })));
        };
        server.endpoint.accept(accepted, { ...observer, plain });
      });
      if (isSilent) await server.fire(DEFAULT_TLS_SETTINGS.handshakeDetectionTimeoutMs);
      dialed.end(text);
      expect(await ended).toBe("end");
      expect(received === text).toBe(true);
    },
  );

  it.each([
    ["ruok", "does not speak TLS"],
    ["", "sent nothing"],
    ["\x16\x03", "closed the connection"],
  ])("rejects a peer that sends %j and disconnects", async (text, message) => {
    const server = await side();
    const { dialed, accepted } = await socketPair();
    dialed.end(text);
    expect(await outcome((observer) => server.endpoint.accept(accepted, observer))).toContain(message);
  });

  it("gives up on a server that never responds", async () => {
    const client = await side();
    const { dialed } = await socketPair();
    const result = outcome((observer) => client.endpoint.connect(dialed, "localhost", observer));
    await client.fire(HANDSHAKE_MS);
    expect(await result).toBe("it did not finish the handshake within 10000 ms");
  });
});
