import { afterEach, expect, test, vi } from "vitest";
import { KerberosLogin } from "../../../src/client/kerberos-login.ts";
import { TemporaryLoginError } from "../../../src/transport/kerberos/async-sasl.ts";
import { KerberosUser } from "../../../src/transport/kerberos/kerberos-user.ts";

afterEach(() => void vi.restoreAllMocks());

test("only the latest connection begins an exchange, and none does after a close", async () => {
  const exchange = {
    isComplete: false,
    start: async () => Uint8Array.of(1),
    respond: vi.fn(),
    explainRejection: vi.fn(),
    close: vi.fn(),
  };
  const begin = vi.spyOn(KerberosUser.prototype, "begin").mockReturnValue(exchange);
  const login = new KerberosLogin({ mechanism: "GSSAPI" });
  const start = (host: string) => login.step({ kind: "start", host });
  expect(await Promise.all([start("a"), start("b")])).toMatchObject([{ kind: "retry" }, { kind: "send" }]);
  const last = start("c");
  expect(exchange.close).toHaveBeenCalledOnce();
  login.close();
  expect(await last).toMatchObject({ kind: "retry" });
  expect(begin.mock.calls).toEqual([["zookeeper/b"]]);
});

const token = Uint8Array.of(1);

test.each([
  ["answered", token, false, token, { kind: "send", token }],
  ["answered", token, false, undefined, { kind: "done" }],
  ["answered", token, false, new Error("forged"), { kind: "failed", message: "forged" }],
  ["answered", token, false, new TemporaryLoginError("busy"), { kind: "retry" }],
  ["answered", null, false, undefined, { kind: "failed" }],
  ["answered", null, true, undefined, { kind: "done" }],
  ["refused", null, true, undefined, { kind: "failed", message: "explained" }],
] as const)(
  "a server has %s with %s (complete: %s, response: %s)",
  async (kind, token, isComplete, next, result) => {
    const exchange = {
      isComplete,
      start: async () => Uint8Array.of(1),
      close() {},
      respond: async () => next,
      explainRejection: () => "explained",
    };
    const begin = vi.spyOn(KerberosUser.prototype, "begin").mockReturnValue(exchange);
    const login = new KerberosLogin({ mechanism: "GSSAPI", serverPrincipal: "zk/all@REALM" });
    for (const host of ["a", "b"]) await login.start(host);
    expect(await login.step({ kind, token })).toMatchObject(result);
    login.close();
    // Both connections use the same tickets.
    expect(begin.mock.contexts[1]).toBe(begin.mock.contexts[0]);
    expect(begin).toHaveBeenLastCalledWith("zk/all@REALM");
  },
);
