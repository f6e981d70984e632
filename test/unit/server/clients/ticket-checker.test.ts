import { afterEach, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { Secret } from "../../../../src/base/secret.ts";
import { TOKEN_BYTES_MAX } from "../../../../src/protocol/sasl/mechanism.ts";
import { ClientLogin } from "../../../../src/server/clients/client-login.ts";
import { LoginQueue } from "../../../../src/server/clients/login-queue.ts";
import { checkKerberosSetup, TicketChecker } from "../../../../src/server/clients/ticket-checker.ts";
import { KerberosService } from "../../../../src/transport/kerberos/kerberos-service.ts";
import { override } from "../../../support/override.ts";
import { newConfig } from "../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

function authOf(...users: string[]) {
  return newConfig({
    auth: {
      saslLogin: {
        kerberos: { principal: "zookeeper/localhost@TEST", keyTab: "/unused.keytab" },
        digestUsers: new Map(users.map((user) => [user, new Secret("s3cr3t")])),
      },
    },
  }).auth;
}

test.each([
  [[], [], true],
  [["ada"], [], false],
  [["ada"], [0x60], true],
])("with the digest users %j, the token %j is a ticket: %s", (users, token, isTicket) => {
  expect(ClientLogin.of(authOf(...users), createPrng(1))!.begin(Uint8Array.from(token)) === "ticket").toBe(
    isTicket,
  );
});

test("one service checks all tickets, and only an oversize one skips the queue", async () => {
  const checkTicket = vi.spyOn(KerberosService.prototype, "checkTicket").mockRejectedValue(new Error("bad"));
  const close = vi.spyOn(KerberosService.prototype, "close");
  const [step, add] = [vi.fn(), vi.fn()];
  const checker = new TicketChecker(
    authOf(),
    step,
    override(new LoginQueue(new VirtualClock(), () => {}), { add }),
  );
  for (const connection of [1, 0])
    checker.check({
      kind: "ticketPresented",
      connection,
      token: new Uint8Array(TOKEN_BYTES_MAX + connection),
    });
  expect(add.mock.calls).toEqual([[0, expect.any(Function)]]);
  await add.mock.lastCall![1]();
  await checker.close();
  expect(step.mock.calls.flat()).toEqual(
    [1, 0].map((connection) => ({
      kind: "ticketChecked",
      connection,
      check: { step: { kind: "rejected", reason: "bad" } },
    })),
  );
  expect(checkTicket.mock.contexts.map((service) => service === close.mock.contexts[0])).toEqual([
    true,
    true,
  ]);
});

test("the check of the setup closes its service, whether or not it is usable", async () => {
  vi.spyOn(KerberosService.prototype, "checkSetup")
    .mockResolvedValue()
    .mockRejectedValueOnce(new Error("no keytab"));
  const close = vi.spyOn(KerberosService.prototype, "close");
  await expect(checkKerberosSetup(authOf())).rejects.toThrow("no keytab");
  await checkKerberosSetup(authOf());
  expect(close).toHaveBeenCalledTimes(2);
});
