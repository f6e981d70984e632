import dns from "node:dns/promises";
import { afterEach, expect, test, vi } from "vitest";
import { MissingTicketError, TemporaryLoginError } from "../../../../src/transport/kerberos/async-sasl.ts";
import { canonicalHost } from "../../../../src/transport/kerberos/canonical-host.ts";
import { describeFailure } from "../../../../src/transport/kerberos/failures.ts";
import { KerberosUser, type UserIdentity } from "../../../../src/transport/kerberos/kerberos-user.ts";
import { errorToken } from "../../../../src/transport/kerberos/tokens.ts";
import { replace } from "../../../support/replace.ts";
import { useGssHelper } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

/** The library echoes each token. */
function begin(identity: UserIdentity = {}) {
  const call = vi.fn(async (name: string, ...[, token]: unknown[]) => (name === "step" ? null : token));
  useGssHelper({ call });
  return { call, exchange: new KerberosUser(identity).begin("zk/a.test@R") };
}

test.each([
  ["Clock skew too great", Error, "clocks differ", 37],
  ["Ticket not yet valid", Error, "clocks differ", 37],
  ["Ticket expired", MissingTicketError, "kinit again", 32],
  ["The credential has expired", MissingTicketError, "kinit again", 32],
  ["Request is a replay", Error, "used before", 34],
  ["keytab is likely out of date", Error, "server's key", 44],
  ["zk not found in keytab", Error, "wrong realm or service", 35],
  ["encryption type RC4 is not supported", Error, "only AES", 14],
  ["Preauthentication failed", Error, "wrong password", undefined],
  ["Cannot find KDC", Error, "wrong realm", undefined],
  ["Cannot contact any KDC", TemporaryLoginError, "cannot be reached", undefined],
  ["the helper process was restarted", TemporaryLoginError, "interrupted", undefined],
  ["No Kerberos credentials available", MissingTicketError, "no ticket", undefined],
])("explains: %s", async (message, kind, advice, code) => {
  const { call, exchange } = begin();
  call.mockRejectedValueOnce(new Error(message));
  const error = await exchange.start();
  expect([error.constructor, String(error)]).toEqual([kind, expect.stringContaining(advice)]);
  expect(describeFailure(new Error(message), "server")).toMatchObject(
    code ? { code } : { code, text: message },
  );
  expect(exchange.explainRejection!(code ? errorToken(code, 0) : null)).toContain(
    code ? advice : "see its log",
  );
});

test("a message of the library stays on one line", () => {
  expect(
    describeFailure(new TemporaryLoginError("Unspecified GSS failure. More: a\nb\nc"), "client"),
  ).toMatchObject({ text: "a?b?c", isTemporary: true });
});

test("an unreadable keytab is named as the cause", async () => {
  const { call, exchange } = begin({ keyTab: "missing.keytab" });
  call.mockRejectedValueOnce(new Error("No Kerberos credentials"));
  expect(String(await exchange.start())).toContain("missing.keytab cannot be read");
});

test.each([
  ["01000000", true],
  ["07010000", true],
  ["06000000", false],
  ["010000", false],
  ["0100000000", false],
])("the offer %s completes the login: %s", async (offer, isComplete) => {
  const { call, exchange } = begin({ principal: "alice" });
  await exchange.start();
  expect(call).toHaveBeenCalledWith("begin", expect.any(Number), "zk@a.test", "alice");
  expect(await exchange.respond(Buffer.of(1))).toHaveLength(0);
  expect(await exchange.respond(Buffer.from(offer, "hex"))).toBeInstanceOf(isComplete ? Buffer : Error);
  expect(exchange.isComplete).toBe(isComplete);
  if (isComplete) expect(await exchange.respond(Buffer.of())).toBeUndefined();
});

test.each([
  ["dual", "v4"],
  ["six", "v6"],
  ["moved", "moved"],
  ["unknown", "unknown"],
])("the canonical name of %s is %s", async (host, expected) => {
  const addresses: Record<string, string[]> = {
    dual: ["::1", "127.0.0.1"],
    six: ["::1"],
    moved: ["127.0.0.3"],
    v4: ["127.0.0.2", "127.0.0.1"],
    v6: ["::1"],
  };
  const familyOf = (address: string) => (address === "::1" ? 6 : 4);
  replace(dns, "lookup", async (name: string) =>
    addresses[name]!.map((address) => ({ address, family: familyOf(address) })),
  );
  replace(dns, "lookupService", async (address: string) => ({ hostname: `v${familyOf(address)}` }));
  expect(await canonicalHost(host)).toBe(expected);
});
