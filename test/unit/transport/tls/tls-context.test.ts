import { expect, test, vi } from "vitest";
import { nodeClock } from "../../../../src/server/node-ports.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { TlsContext } from "../../../../src/transport/tls/tls-context.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../../src/transport/tls/tls-settings.ts";
import { build, type CertificateSpec } from "../../../support/security/certificate-builder.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

test("a port warns once of each fault of its files, stays stale meanwhile, and follows a rollback", async () => {
  const ca = new TestCa();
  const [first, second] = [ca.issue("first"), ca.issue("second")];
  const cut = second.slice(0, 300);
  const [warn, reloaded] = [vi.fn(), vi.fn()];
  let file: string | undefined = first;
  let check = (): unknown => undefined;
  const context = await TlsContext.load({
    settings: { ...DEFAULT_TLS_SETTINGS, keyStoreLocation: "key" },
    prefix: "ssl.",
    readFile: async () => (file === undefined ? Promise.reject(new Error("ENOENT")) : Buffer.from(file)),
    clock: nodeClock,
    timer: {
      soon() {},
      after(_, callback) {
        check = callback;
        return () => {};
      },
    },
    log: { ...SILENT_LOG, warn },
  });
  context.watchFiles(reloaded);
  for (const [contents, isStale, isReloaded] of [
    [undefined, true, false],
    [first, false, false],
    [undefined, true, false],
    [cut, true, false],
    [second, false, true],
    [first, false, true],
    [cut, true, false],
  ] as const) {
    const before = context.current;
    file = contents;
    warn.mockClear();
    reloaded.mockClear();
    await check();
    await check();
    expect([context.isStale, context.current !== before]).toEqual([isStale, isReloaded]);
    expect(warn).toHaveBeenCalledTimes(isStale ? 1 : 0);
    expect(reloaded.mock.calls.map(([previous]) => previous === before)).toEqual(isReloaded ? [true] : []);
  }
});

const RSA = { rsaBits: 2048 };
const RSA_SUITE = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
const EC_SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";

test.each<[CertificateSpec, CertificateSpec, string[], string]>([
  [RSA, {}, [RSA_SUITE], "old"],
  [{}, RSA, [EC_SUITE], "old"],
  [{}, { curve: "secp256k1" }, [], "old"],
  [RSA, {}, [RSA_SUITE, EC_SUITE], "new"],
  [RSA, {}, [], "new"],
  [{}, RSA, [RSA_SUITE], "new"],
])(
  "a renewal from %j to %j with the suites %j leaves the %s key in use",
  async (from, to, cipherSuites, used) => {
    let file = build("old", from).store;
    const after = vi.fn();
    const context = await TlsContext.load({
      settings: { ...DEFAULT_TLS_SETTINGS, keyStoreLocation: "key", cipherSuites },
      prefix: "ssl.",
      readFile: async () => Buffer.from(file),
      clock: { now: () => ({ wallMs: Date.now(), elapsedMs: 0 }) },
      timer: { soon() {}, after },
      log: SILENT_LOG,
    });
    context.watchFiles();
    file = build("new", to).store;
    await after.mock.lastCall![1]();
    expect(context.current.chain[0]!.subject).toBe(`CN=${used}`);
  },
);
