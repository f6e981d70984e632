// Loaded contents must not make a client trust more than its user has asked for.

import { expect, test, vi } from "vitest";
import { dialOptions } from "../../../../src/client/connect.ts";
import type { TlsConnectionOptions } from "../../../../src/transport/dialling/dial-options.ts";
import { clientTlsOf } from "../../../../src/transport/dialling/tls-source.ts";
import { build } from "../../../support/security/certificate-builder.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

const authority = new TestCa("renewals");
const ca = authority.pem;

test.each([{}, { ca }])("an empty CA is rejected at the first connection too (given: %#)", async (given) => {
  await expect(clientTlsOf({ ...given, load: async () => ({ ca: "" }) })).rejects.toThrow("ca is incomplete");
});

test.each(["ca", "crl"] as const)("a renewal without %s keeps the last good contents", async (name) => {
  const complete = { ca, crl: authority.revocationList([]) };
  const { [name]: _, ...rest } = complete;
  const results: TlsConnectionOptions[] = [complete, rest];
  const warnings: string[] = [];
  const options = { load: async () => results.shift()!, warn: (text: string) => void warnings.push(text) };
  await clientTlsOf(options);
  expect((await clientTlsOf(options)).options).toEqual(complete);
  expect(warnings).toEqual([expect.stringContaining(`${name} is missing`)]);
});

test("no file is read for what a command has read itself", async () => {
  const store = authority.issue("client");
  const file = "read-by-the-program";
  for (const options of [
    {
      keyStore: Buffer.from(store),
      trustStore: Buffer.from(ca),
      certFile: file,
      keyFile: file,
      caFile: file,
    },
    { key: store, cert: store, ca, pfxFile: file, keyStoreFile: file, trustStoreFile: file },
  ])
    expect((await clientTlsOf(options)).cert).toContain("BEGIN CERTIFICATE");
});

test("a loaded file cannot replace given contents, but loaded contents replace a file", async () => {
  const conflicting = dialOptions({ ca, load: () => ({ caFile: "ca.pem" }) });
  await expect(clientTlsOf(conflicting)).rejects.toThrow("tls has both ca and caFile");
  const replacing = dialOptions({ caFile: "missing.pem", load: () => ({ ca }) });
  expect((await clientTlsOf(replacing)).options.ca).toBe(ca);
});

test("each outage of a source is reported once, and falls back to the latest good contents", async () => {
  const [load, warn] = [vi.fn(), vi.fn()];
  const options = { load, warn };
  load.mockRejectedValue(new Error("unavailable"));
  await expect(clientTlsOf(options)).rejects.toThrow("unavailable");
  for (const [outages, good] of [ca, new TestCa().pem].entries()) {
    load.mockResolvedValueOnce({ ca: good });
    for (let dials = 0; dials < 3; dials++) expect((await clientTlsOf(options)).options.ca).toBe(good);
    expect(warn).toHaveBeenCalledTimes(outages + 1);
  }
});

test.each([[ca + ca.slice(0, 200)], [[ca, ca.slice(0, 200)]]])(
  "a bundle whose second CA is cut off is rejected each time (%#)",
  async (bundle) => {
    const options = { load: async () => ({ ca: bundle }) };
    for (let dials = 0; dials < 2; dials++)
      await expect(clientTlsOf(options)).rejects.toThrow("ca is incomplete");
  },
);

test.each([
  [{}, "ca is missing"],
  [{ ca: "-----BEG" }, "ca cannot be used"],
  [{ trustStore: Buffer.from(ca + ca) }, undefined],
])("a renewal of a trust store warns the process only if it is unusable (%#)", async (next, problem) => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  try {
    const results: TlsConnectionOptions[] = [{ trustStore: Buffer.from(ca) }, next];
    const options = { load: async () => results.shift()! };
    await clientTlsOf(options);
    await clientTlsOf(options);
    expect(warn.mock.calls).toEqual(problem ? [[expect.stringContaining(problem)]] : []);
  } finally {
    warn.mockRestore();
  }
});

test("a renewal to another type of key takes effect only when both files have arrived", async () => {
  const [rsa, ec] = [build("old", { rsaBits: 2048 }), build("new")];
  const options = { load: vi.fn(), warn: vi.fn() };
  for (const [cert, key, used] of [
    [rsa, rsa, rsa],
    [ec, rsa, rsa],
    [rsa, ec, rsa],
    [ec, ec, ec],
  ] as const) {
    options.load.mockResolvedValue({ cert: cert.pem, key: key.store });
    expect((await clientTlsOf(options)).cert).toBe(used.pem);
  }
  expect(options.warn.mock.calls).toEqual(
    ["new", "old"].map((name) => [expect.stringMatching(`belongs to none .*CN=${name}`)]),
  );
});
