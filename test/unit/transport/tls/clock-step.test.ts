import { X509Certificate } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { httpsIdentityOf } from "../../../../src/transport/dialling/https-identity.ts";
import { clientTlsOf } from "../../../../src/transport/dialling/tls-source.ts";
import { TlsContext } from "../../../../src/transport/tls/tls-context.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../../src/transport/tls/tls-settings.ts";
import { TestCa, validDays } from "../../../support/security/test-ca.ts";

const ca = new TestCa();
const store = Buffer.from(ca.issue("expired", validDays(-20, -10)) + ca.issue("current", validDays(-1, 30)));
const WRONG_TIMES = [Date.now() + 365 * 86_400_000, Date.UTC(2000, 0, 1)];

test.each(WRONG_TIMES)(
  "a server that has started at %d chooses its key again after the correction",
  async (wrongMs) => {
    let wallMs = wrongMs;
    let check = (): unknown => undefined;
    const context = await TlsContext.load({
      settings: { ...DEFAULT_TLS_SETTINGS, keyStoreLocation: "key" },
      prefix: "ssl.",
      readFile: async () => store,
      clock: { now: () => ({ elapsedMs: 0, wallMs }) },
      timer: {
        soon() {},
        after(_, callback) {
          check = callback;
          return () => {};
        },
      },
      log: SILENT_LOG,
    });
    context.watchFiles();
    expect(context.current.chain[0]!.subject).toBe("CN=expired");
    wallMs = Date.now();
    await check();
    const corrected = context.current;
    expect(corrected.chain[0]!.subject).toBe("CN=current");
    await check();
    expect(context.current).toBe(corrected);
  },
);

test.each(WRONG_TIMES)(
  "a client that has started at %d chooses its key again after the correction",
  async (wrongMs) => {
    const options = { keyStore: store };
    const subjects = async () =>
      [(await clientTlsOf(options)).cert, (await httpsIdentityOf(options)).cert!].map(
        (pem) => new X509Certificate(pem).subject,
      );
    const clock = vi.spyOn(Date, "now").mockReturnValue(wrongMs);
    onTestFinished(() => clock.mockRestore());
    expect(await subjects()).toEqual(["CN=expired", "CN=expired"]);
    clock.mockRestore();
    await expect.poll(subjects).toEqual(["CN=current", "CN=current"]);
  },
);
