import { expect, test, vi } from "vitest";
import { TlsContext } from "../../../../src/transport/tls/tls-context.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../../src/transport/tls/tls-settings.ts";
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
    clock: { now: () => ({ wallMs: Date.now() }) } as never,
    timer: {
      soon() {},
      after(_, callback) {
        check = callback;
        return () => {};
      },
    },
    log: { warn, info() {} } as never,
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
