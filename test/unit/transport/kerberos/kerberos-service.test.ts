// The test plays the KDC, the client and the Kerberos library. All keys are of type 19 (RFC 8009).

import { createCipheriv, createHmac } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, test, vi } from "vitest";
import { TOKEN_BYTES_MAX } from "../../../../src/protocol/sasl/mechanism.ts";
import { AesKey } from "../../../../src/transport/kerberos/aes-key.ts";
import { KerberosService } from "../../../../src/transport/kerberos/kerberos-service.ts";
import { errorCodeIn } from "../../../../src/transport/kerberos/tokens.ts";
import * as der from "../../../../src/transport/tls/stores/asn1-write.ts";
import { directories } from "../../../support/doctor/helpers.ts";
import { useGssHelper } from "../../../support/transport/transport-parts.ts";

const newDirectory = directories();
const key = (byte: number) => Buffer.alloc(16, byte);
const KEYS = { service: key(1), session: key(2), client: key(3), server: key(4), old: key(5) };
const CHOICE = Buffer.of(1, 0, 0, 0);
const EMPTY = Buffer.alloc(0);
const concat = (...parts: Buffer[]) => Buffer.concat(parts);
const hmac = (secret: Buffer, data: Buffer) =>
  createHmac("sha256", secret).update(data).digest().subarray(0, 16);
const derive = (secret: Buffer, usage: number, purpose: number) =>
  hmac(secret, Buffer.of(0, 0, 0, 1, 0, 0, 0, usage, purpose, 0, 0, 0, 0, 128));

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function encrypt(secret: Buffer, usage: number, plain: Buffer): Buffer {
  const padded = concat(key(9), plain, Buffer.alloc(-plain.length & 15));
  const cbc = createCipheriv("aes-128-cbc", derive(secret, usage, 0xaa), key(0)).update(padded);
  const stolen = Buffer.concat(
    [cbc.subarray(0, -32), cbc.subarray(-16), cbc.subarray(-32, -16)],
    16 + plain.length,
  );
  return concat(stolen, hmac(derive(secret, usage, 0x55), concat(key(0), stolen)));
}

type Fields = Record<number, Buffer | undefined>;
const record = (fields: Fields) =>
  der.sequence(
    ...Object.entries(fields).flatMap(([at, value]) => (value ? [der.tagged(Number(at), value)] : [])),
  );
const message = (fields: Fields) => der.encoded(0x61, record(fields));
const keyField = (secret?: Buffer) => secret && record({ 0: der.integer(19), 1: der.octetString(secret) });
const encrypted = (secret: Buffer, usage: number, fields: Fields) =>
  record({ 0: der.integer(19), 2: der.octetString(encrypt(secret, usage, message(fields))) });
const token = (id: number, fields: Fields) =>
  der.encoded(0x60, der.oidValue("1.2.840.113554.1.2.2"), Buffer.of(id, 0), message(fields));
const request = (sequence?: Buffer, subkey?: Buffer) =>
  token(1, {
    3: message({ 3: encrypted(KEYS.service, 2, { 1: keyField(KEYS.session) }) }),
    4: encrypted(KEYS.session, 11, { 6: keyField(subkey), 7: sequence }),
  });
const reply = (sequence?: Buffer, subkey?: Buffer) =>
  token(2, { 2: encrypted(KEYS.session, 12, { 2: keyField(subkey), 3: sequence }) });

/** A wrap token of RFC 4121. With `filler`, it is encrypted. */
function wrap(
  data: Buffer,
  { secret = KEYS.session, flags = 0, sequence = 0, rotation = 0, filler = -1 } = {},
): Buffer {
  const isSealed = filler >= 0;
  const usage = flags & 1 ? 22 : 24;
  const header = Buffer.concat(
    [Buffer.of(5, 4, flags | (isSealed ? 2 : 0), 255, 0, isSealed ? filler : 0)],
    16,
  );
  header.writeUInt32BE(sequence, 12);
  const body = isSealed
    ? encrypt(secret, usage, concat(data, Buffer.alloc(filler), header))
    : concat(data, hmac(derive(secret, usage, 0x99), concat(data, header)));
  header.set([isSealed ? filler : 16, 0, rotation], 5);
  const cut = body.length - (rotation % body.length);
  return concat(header, body.subarray(cut), body.subarray(0, cut));
}

function start(proof?: Buffer, principal = "zk", target = "zk@R") {
  const sized = (bytes: string | Buffer) => concat(Buffer.of(0, bytes.length), Buffer.from(bytes));
  const entry = (name: string, type: number, secret: Buffer) =>
    concat(
      Buffer.alloc(2),
      sized(
        concat(Buffer.of(0, 1), sized("R"), sized(name), Buffer.alloc(10), Buffer.of(type), sized(secret)),
      ),
    );
  const keyTab = join(newDirectory(), "keytab");
  writeFileSync(
    keyTab,
    concat(
      Buffer.of(5, 2),
      entry("zk", 23, KEYS.old),
      entry("zk", 19, KEYS.old),
      entry("zk", 19, KEYS.service),
      entry("zk2", 19, KEYS.service),
      entry("rc4", 23, KEYS.service),
    ),
  );
  const call = vi.fn(async () => ({ reply: proof?.toString("base64") ?? null, user: "alice@R", target }));
  useGssHelper({ call });
  vi.stubEnv("KRB5_KTNAME", `FILE:${keyTab}`);
  return { call, service: new KerberosService({ principal, keyTab: undefined, configFile: undefined }) };
}

const rejected = (text: string) => ({ kind: "rejected", reason: expect.stringContaining(text) });

describe.each([
  ["no sequence number", request(), undefined, KEYS.session, 0, 0, 0],
  [
    "a negative sequence number",
    request(Buffer.of(2, 1, 254)),
    undefined,
    KEYS.session,
    0,
    2 ** 32 - 2,
    2 ** 32 - 2,
  ],
  [
    "the client's subkey",
    request(der.integer(2 ** 31), KEYS.client),
    reply(der.integer(9)),
    KEYS.client,
    0,
    2 ** 31,
    9,
  ],
  ["both subkeys", request(der.integer(7), KEYS.client), reply(undefined, KEYS.server), KEYS.server, 4, 7, 0],
])("a login with %s", (_, first, proof, secret, flags, sequence, ownSequence) => {
  test.each([{}, { rotation: 12 }, { rotation: 99 }, { filler: 0 }, { filler: 5, rotation: 28 }])(
    "accepts one last token with %j, and ignores its authorization id",
    async (form) => {
      const exchange = start(proof).service.begin();
      if (proof) expect(await exchange.respond(first)).toEqual({ kind: "challenge", token: proof });
      expect(await exchange.respond(proof ? EMPTY : first)).toEqual({
        kind: "challenge",
        token: wrap(CHOICE, { secret, flags: flags | 1, sequence: ownSequence }),
      });
      const last = wrap(concat(CHOICE, Buffer.from("root")), { secret, flags, sequence, ...form });
      expect(await exchange.respond(last)).toEqual({ kind: "accepted", token: null, user: "alice@R" });
      expect(await exchange.respond(last)).toEqual(rejected("had ended"));
    },
  );
});

test("a last token must be intact and choose no layer, and has no second try", async () => {
  const { service } = start();
  const damaged = [wrap(CHOICE), wrap(CHOICE, { filler: 1 })].flatMap((good) =>
    Array.from(good, (_, at) => good.map((byte, index) => (index === at ? byte ^ 1 : byte))),
  );
  for (const last of [
    ...damaged,
    EMPTY,
    wrap(CHOICE).subarray(0, 17),
    wrap(CHOICE, { sequence: 1 }),
    wrap(CHOICE, { flags: 1 }),
    wrap(Buffer.of(3, 0, 0, 0)),
    wrap(Buffer.of(1, 0, 0), { filler: 4 }),
  ]) {
    const exchange = service.begin();
    await exchange.respond(request());
    expect(await exchange.respond(last)).toEqual(rejected("alice@R"));
    expect(await exchange.respond(wrap(CHOICE))).toEqual(rejected("had ended"));
  }
});

test("overlapping logins are independent", async () => {
  const { service } = start();
  const exchanges = [service.begin(), service.begin()];
  await Promise.all(exchanges.map((each, at) => each.respond(request(der.integer(at)))));
  for (const [sequence, each] of exchanges.entries())
    expect((await each.respond(wrap(CHOICE, { sequence }))).kind).toBe("accepted");
});

test.each([
  ["zk", "zk2@R", 35],
  ["*", "rc4@R", 44],
  ["*", "zk2@R", undefined],
  ["zk@R", "zk@R", undefined],
])("%s answers a ticket for %s with the error code %s", async (principal, target, code) => {
  const { step } = await start(undefined, principal, target).service.checkTicket(request());
  expect([step.kind, errorCodeIn(step.token!)]).toEqual([code ? "rejected" : "challenge", code]);
});

test.each([
  ["the limit is", Buffer.alloc(TOKEN_BYTES_MAX + 1)],
  ["no ticket", Buffer.alloc(TOKEN_BYTES_MAX)],
  ["no ticket", reply()],
  ["no ticket", request().fill(0x30, 0, 1)],
])("a wrong first token ends the exchange: %s (%#)", async (text, first) => {
  const { service, call } = start();
  const exchange = service.begin();
  for (const each of [first, request()]) expect(await exchange.respond(each)).toEqual(rejected(text));
  expect(call).not.toHaveBeenCalled();
});

test("the setup needs one AES key and the library", async () => {
  const { service, call } = start();
  await service.checkSetup();
  call.mockRejectedValue(new Error("no library"));
  await expect(service.checkSetup()).rejects.toThrow("no library");
  await expect(start(undefined, "rc4").service.checkSetup()).rejects.toThrow("no AES key");
  expect(() => new AesKey(23, KEYS.old)).toThrow("RC4 is not supported");
});

test("messages of every length are decrypted", () => {
  for (let length = 0; length < 50; length++) {
    const plain = Buffer.alloc(length, "abc");
    expect(new AesKey(19, KEYS.old).decrypt(2, encrypt(KEYS.old, 2, plain))).toEqual(plain);
  }
});
