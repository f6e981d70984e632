import { describe, expect, it } from "vitest";
import { RELOAD_CHECK_MS } from "../../../../src/transport/tls/tls-context.ts";
import { TestCa, validDays } from "../../../support/security/test-ca.ts";
import { bad, crl, good, handshake, side, testCa } from "../../../support/security/tls-sides.ts";

describe("certificates", () => {
  const strict = { crlLocation: "crl", verifiesClientName: true };

  it("identify each side to the other", async () => {
    const result = await handshake(await side(strict), await side(strict, { key: testCa.issue("dialer") }));
    expect(result.atServer).toMatch(/^ok CN=dialer TLSv1.3/);
    expect(result.atClient).toMatch(/^ok CN=good TLSv1.3/);
  });

  it("come from separate stores for each direction, which are all reloaded", async () => {
    const dialers = new TestCa("Dialers");
    const member = await side(
      { clientKeyStoreLocation: "clientKey", serverTrustStoreLocation: "serverTrust" },
      { clientKey: dialers.issue("dialer"), serverTrust: dialers.pem },
    );
    expect(await handshake(member, member)).toEqual({
      atServer: expect.stringMatching(/^ok CN=dialer/),
      atClient: expect.stringMatching(/^ok CN=good/),
    });
    expect((await handshake(member, await side())).atServer).not.toMatch(/^ok/);
    const impostor = await side({ clientAuth: "none" }, { key: dialers.issue("impostor") });
    expect((await handshake(impostor, member)).atClient).not.toMatch(/^ok/);
    Object.assign(member.files, { clientKey: testCa.issue("renewed"), serverTrust: testCa.pem });
    await member.fire(RELOAD_CHECK_MS);
    expect((await handshake(member, member)).atServer).toMatch(/^ok CN=renewed/);
  });

  describe.each(["TLSv1.2", "TLSv1.3"])("%s", (protocol) => {
    it.each(Object.entries(bad))("rejects in both directions: %s", async (_, { pem, message }) => {
      const verifier = await side({ ...strict, protocol });
      const culprit = await side({}, { key: pem });
      expect((await handshake(verifier, culprit)).atServer).toContain(message);
      expect((await handshake(culprit, verifier)).atClient).toContain(message);
    });
  });

  it("rejects a bad certificate even if none is required, and requests none with clientAuth=none", async () => {
    const client = await side({}, { key: bad.expired.pem });
    expect((await handshake(await side({ clientAuth: "want" }), client)).atServer).toContain("has expired");
    expect((await handshake(await side({ clientAuth: "none" }), client)).atServer).toMatch(/^ok undefined/);
  });

  it("trusts a peer's own certificate in the trust store, as Java does, but not its siblings", async () => {
    const server = await side({}, { trust: good });
    expect((await handshake(server, await side())).atServer).toMatch(/^ok/);
    expect((await handshake(server, await side({}, { key: bad.revoked.pem }))).atServer).toContain(
      "unknown CA",
    );
  });

  it("reads revocation lists from DER and from the trust store, and rejects all peers if a list has expired", async () => {
    const stolen = await side({}, { key: bad.revoked.pem });
    const der = Buffer.from(crl.replace(/-----.*-----/g, ""), "base64");
    expect((await handshake(await side(strict, { crl: der }), stolen)).atServer).toContain("revoked");
    const inStore = await side({ checksCrl: true }, { trust: testCa.pem + crl });
    expect((await handshake(inStore, stolen)).atServer).toContain("revoked");
    const outdated = await side(strict, { crl: testCa.revocationList([], validDays(-2, -1)) });
    expect((await handshake(outdated, await side())).atServer).toContain("the revocation list has expired");
  });

  it.each([
    ["here.test", [], /^ok/],
    ["there.test", ["here.test"], /it names there.test, not 127.0.0.1/],
    ["*.test", ["there.test", "here.test"], /^ok/],
    ["*.test", ["there.test"], /another host/],
  ])("checks a connecting peer named %s by forward lookups (known: %j)", async (host, known, expected) => {
    const client = await side({}, { key: testCa.issue("peer", { hosts: [host] }) });
    expect((await handshake(await side(strict), client, "localhost", known)).atServer).toMatch(expected);
  });

  it.each([
    ["here.test", /^ok/],
    ["there.test", /another host/],
  ])("compares only the name %s on a connection to a fallback address", async (host, expected) => {
    const server = await side({}, { key: testCa.issue("peer", { hosts: ["here.test"] }) });
    const client = await side({ allowsReverseDns: true });
    expect((await handshake(server, client, host, [], true)).atClient).toMatch(expected);
  });

  it("matches a dialed address with a name only when allowReverseDnsLookup is set", async () => {
    const server = await side({}, { key: testCa.issue("peer", { hosts: ["here.test"] }) });
    expect((await handshake(server, await side(), "127.0.0.1")).atClient).toContain("another host");
    expect((await handshake(server, await side({ allowsReverseDns: true }), "127.0.0.1")).atClient).toMatch(
      /^ok/,
    );
  });
});
