import { afterEach, expect, test, vi } from "vitest";
import { performance } from "../../../../src/base/real-time.ts";
import { nodeClock } from "../../../../src/server/node-ports.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { clientTlsOf } from "../../../../src/transport/dialling/tls-source.ts";
import { TlsContext } from "../../../../src/transport/tls/tls-context.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../../src/transport/tls/tls-settings.ts";
import { HeldCalls } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

afterEach(() => void vi.restoreAllMocks());

const [oldCa, newCa] = [new TestCa(), new TestCa()];

test("connections share a pending read of their certificates", async () => {
  const load = vi.fn(async () => ({ ca: oldCa.pem }));
  const options = { load };
  await Promise.all([clientTlsOf(options), clientTlsOf(options)]);
  expect(load).toHaveBeenCalledOnce();
});

test("a read that was given up does not replace the certificates of its successor", async () => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  const reads = new HeldCalls();
  const load = vi
    .fn()
    .mockImplementationOnce(() => reads.call().then(() => ({ ca: oldCa.pem })))
    .mockResolvedValueOnce({ ca: newCa.pem })
    .mockRejectedValue(new Error("unavailable"));
  const options = { load, warn() {} };
  const stuck = clientTlsOf(options);
  now.mockReturnValue(60_000);
  const renewed = clientTlsOf(options);
  expect(load).toHaveBeenCalledTimes(2);
  await renewed;
  await reads.resolve(0);
  await stuck;
  expect((await clientTlsOf(options)).options.ca).toBe(newCa.pem);
});

test.each(["succeeds", "fails"])(
  "a port that closes before a reload %s stops checking its files silently",
  async (result) => {
    const [reads, timer, warn] = [new HeldCalls(), new ManualTimer(), vi.fn()];
    const key = Buffer.from(oldCa.issue("server"));
    const loading = TlsContext.load({
      settings: { ...DEFAULT_TLS_SETTINGS, keyStoreLocation: "key" },
      prefix: "ssl.",
      readFile: () => reads.call().then(() => key),
      clock: nodeClock,
      timer,
      log: { ...SILENT_LOG, warn },
    });
    await reads.resolve(0);
    const context = await loading;
    warn.mockClear();
    context.watchFiles();
    await timer.fire();
    await timer.fire();
    expect(reads.count, "reloads do not overlap").toBe(2);
    context.close();
    await (result === "fails" ? reads.reject(1, new Error("removed")) : reads.resolve(1));
    expect([timer.count, warn.mock.calls]).toEqual([0, []]);
  },
);
