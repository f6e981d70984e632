import { afterEach, expect, test, vi } from "vitest";
import { KerberosLogin } from "../../../../src/client/kerberos-login.ts";
import { GssHelper } from "../../../../src/transport/kerberos/gss-helper.ts";
import { KerberosService } from "../../../../src/transport/kerberos/kerberos-service.ts";
import { KerberosUser } from "../../../../src/transport/kerberos/kerberos-user.ts";
import { useGssHelper } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

function fakeHelper() {
  const helper = { call: vi.fn(async (..._args: unknown[]) => ""), release: vi.fn() };
  useGssHelper(helper);
  return helper;
}

test("a Kerberos login that a later connection has replaced requests no ticket", async () => {
  const { call } = fakeHelper();
  const login = new KerberosLogin({ mechanism: "GSSAPI" });
  const results = await Promise.all([login.start("old.test"), login.start("new.test")]);
  expect(results).toEqual([expect.any(Error), expect.any(Uint8Array)]);
  expect(call.mock.calls).toEqual([["begin", expect.any(Number), "zookeeper@new.test", ""]]);
});

test("a Kerberos login that is closed during its start acquires no process", async () => {
  fakeHelper();
  const login = new KerberosLogin({ mechanism: "GSSAPI" });
  const started = login.start("a.test");
  login.close();
  expect(await started).toBeInstanceOf(Error);
  expect(GssHelper.acquire).not.toHaveBeenCalled();
});

test.each([
  ["user", KerberosUser],
  ["service", KerberosService],
])("a %s that is closed twice leaves the shared process to the other logins", (_name, Identity) => {
  const { release } = fakeHelper();
  const identity = new Identity({ principal: "a", keyTab: "unused", configFile: undefined });
  identity.close();
  identity.close();
  expect(release).toHaveBeenCalledOnce();
});

test("two principals of one keytab do not share their tickets", () => {
  fakeHelper();
  for (const principal of "ab") new KerberosUser({ principal, keyTab: "shared" }).close();
  const [first, second] = vi.mocked(GssHelper.acquire).mock.calls;
  expect(first![0].KRB5CCNAME).not.toBe(second![0].KRB5CCNAME);
});

test("each exchange frees its own context when it fails or completes, and only then is complete", async () => {
  const { call } = fakeHelper();
  const offer = Buffer.of(1, 0, 0, 0);
  const idsOf = (wanted: string) => call.mock.calls.filter(([name]) => name === wanted).map(([, id]) => id);
  call.mockResolvedValue(offer.toString("base64"));
  const user = new KerberosUser({});
  const [failing, working] = [user.begin("zookeeper/a.test"), user.begin("zookeeper/a.test")];
  for (const exchange of [failing, working]) await exchange.start().then(() => exchange.respond(offer));
  call.mockRejectedValueOnce(new Error("damaged"));
  expect(await failing.respond(offer)).toBeInstanceOf(Error);
  await working.respond(offer);
  expect([failing.isComplete, working.isComplete]).toEqual([false, true]);
  expect(idsOf("end")).toEqual([...new Set(idsOf("begin"))]);
});
