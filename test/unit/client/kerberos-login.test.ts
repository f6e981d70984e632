import { afterEach, expect, test, vi } from "vitest";
import { KerberosLogin } from "../../../src/client/kerberos-login.ts";
import { KerberosUser } from "../../../src/transport/kerberos/kerberos-user.ts";

afterEach(() => void vi.restoreAllMocks());

test("only the latest connection begins an exchange, and none does after a close", async () => {
  const exchange = { start: async () => Uint8Array.of(1), close: vi.fn() };
  const begin = vi.spyOn(KerberosUser.prototype, "begin").mockReturnValue(exchange as never);
  const login = new KerberosLogin({ mechanism: "GSSAPI" });
  const start = (host: string) => login.step({ kind: "start", host });
  expect(await Promise.all([start("a"), start("b")])).toMatchObject([{ kind: "retry" }, { kind: "send" }]);
  const last = start("c");
  expect(exchange.close).toHaveBeenCalledOnce();
  login.close();
  expect(await last).toMatchObject({ kind: "retry" });
  expect(begin.mock.calls).toEqual([["zookeeper/b"]]);
});
