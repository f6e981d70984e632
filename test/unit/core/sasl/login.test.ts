import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import type { SaslLogin } from "../../../../src/core/sasl/sasl-login.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { buffer } from "../../../../src/protocol/record.ts";
import { digestSecret } from "../../../../src/protocol/sasl/digest-md5.ts";
import { DigestMd5Acceptor } from "../../../../src/protocol/sasl/digest-md5-acceptor.ts";
import { createDigestMd5Initiator } from "../../../../src/protocol/sasl/digest-md5-initiator.ts";
import {
  CoreHarness,
  encode,
  type HarnessClient,
  type HarnessOptions,
} from "../../../support/core/core-harness.ts";

const REALM = "zk-sasl-md5";
const md5 = (bytes: Uint8Array): Uint8Array => createHash("md5").update(bytes).digest();
const rng = createPrng(7);

const login: SaslLogin = {
  begin: () =>
    new DigestMd5Acceptor({
      service: "zookeeper",
      realm: REALM,
      secretOf: (user) => (user === "eve" ? undefined : digestSecret(md5, user, REALM, `${user}-secret`)),
      md5,
      rng,
    }),
  aclNameOf: (user) => (user === "a@b@c" ? undefined : user),
};

type AuthOptions = NonNullable<HarnessOptions["server"]>["auth"];
const server = (auth: AuthOptions = {}): CoreHarness =>
  new CoreHarness({ sasl: login, server: { auth: { saslEnabled: true, ...auth } } });

/** Sends one client token and returns the reply. */
function sendBytes(
  client: HarnessClient,
  token: Uint8Array,
  xid: number,
): { err: number; token: Uint8Array | null } {
  const { body, ...header } = client.call(OpCode.sasl, encode(buffer, token), xid);
  expect(header).toMatchObject({ xid, zxid: 0 });
  return { err: header.err, token: body.readBuffer() };
}

/** Runs the whole exchange and returns its last reply. */
function logIn(client: HarnessClient, username: string, password = `${username}-secret`) {
  const sasl = createDigestMd5Initiator({ digestUri: `zookeeper/${REALM}`, username, password, md5, rng });
  const challenge = sendBytes(client, sasl.initial, 1);
  expect(challenge.err).toBe(0);
  const end = sendBytes(client, sasl.respond(challenge.token!) as Uint8Array, 2);
  if (end.token !== null) expect(sasl.respond(end.token)).toBeUndefined();
  return end;
}

const idsOf = (harness: CoreHarness, client: HarnessClient): string[] =>
  harness.machine.connections.get(client.id)!.ids.map(({ scheme, id }) => `${scheme}:${id}`);

describe("SASL at the client port", () => {
  it("makes the user an identity of the connection", () => {
    const harness = server();
    const client = harness.connect();
    expect(logIn(client, "bob").err).toBe(0);
    expect(idsOf(harness, client)).toEqual(["ip:127.0.0.1", "sasl:bob"]);
    expect(harness.eventsOf("authenticated").map(({ id }) => id)).toEqual(["bob"]);
  });

  it("grants super access to the configured super users", () => {
    const harness = server({ saslSuperUsers: ["admin"] });
    const client = harness.connect();
    logIn(client, "admin");
    expect(idsOf(harness, client)).toContain("super:");
  });

  it.each([
    ["a wrong password", "bob", "x", 'wrong password for user "bob"'],
    ["an unknown user", "eve", "eve-secret", 'there is no user "eve"'],
    ["a name that no ACL could hold", "a@b@c", "a@b@c-secret", '"a@b@c" is not a valid ACL id'],
  ])("replies to %s with AUTHFAILED and a null token, and closes", (_what, user, password, reason) => {
    const harness = server();
    const client = harness.connect();
    expect(logIn(client, user, password)).toEqual({ err: -115, token: null });
    expect(client.isClosed).toBe(true);
    expect(harness.eventsOf("authFailed")).toMatchObject([{ scheme: "sasl", reason }]);
    expect(harness.machine.stats.authFailedCount).toBe(1);
  });

  it("returns SESSIONCLOSEDREQUIRESASLAUTH when SASL is enforced, even if failures are allowed", () => {
    const harness = server({ requiredSchemes: ["sasl"], keepsSaslFailedClients: true });
    const client = harness.connect();
    expect(logIn(client, "bob", "x")).toEqual({ err: -124, token: null });
    expect(client.isClosed).toBe(true);
    const late = harness.connect();
    expect(late.call(OpCode.ping, undefined, -2).err).toBe(-124);
    const right = harness.connect();
    logIn(right, "bob");
    expect(right.call(OpCode.ping, undefined, -2).err).toBe(0);
  });

  it("keeps a client that failed to log in if that is allowed, but permits no second attempt", () => {
    const harness = server({ keepsSaslFailedClients: true });
    const client = harness.connect();
    expect(logIn(client, "bob", "x")).toEqual({ err: 0, token: null });
    expect(sendBytes(client, new Uint8Array(0), 3)).toEqual({ err: 0, token: null });
    expect(client.call(OpCode.ping, undefined, -2).err).toBe(0);
    expect(idsOf(harness, client)).toEqual(["ip:127.0.0.1"]);
  });

  it("closes a connection that logs in twice", () => {
    const client = server().connect();
    logIn(client, "bob");
    expect(sendBytes(client, new Uint8Array(0), 3)).toEqual({ err: -115, token: null });
    expect(client.isClosed).toBe(true);
  });

  it("keeps the exchanges of different connections separate", () => {
    const harness = server();
    const nonces = [harness.connect(), harness.connect()].map((client) =>
      Buffer.from(sendBytes(client, new Uint8Array(0), 1).token!).toString(),
    );
    expect(nonces[0]).not.toBe(nonces[1]);
  });
});
