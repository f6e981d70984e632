import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { digestProof, digestSecret } from "../../../../src/protocol/sasl/digest-md5.ts";
import { DigestMd5Acceptor } from "../../../../src/protocol/sasl/digest-md5-acceptor.ts";
import { createDigestMd5Initiator } from "../../../../src/protocol/sasl/digest-md5-initiator.ts";
import { parseDirectives } from "../../../../src/protocol/sasl/directives.ts";
import type { SaslStep } from "../../../../src/protocol/sasl/mechanism.ts";
import { ownLoginOf } from "../../../../src/proxy/own-login.ts";

const md5 = (bytes: Uint8Array): Uint8Array => createHash("md5").update(bytes).digest();
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (token: Uint8Array | null | undefined | Error): string =>
  new TextDecoder().decode(token as Uint8Array);

const REALM = "zk-sasl-md5";
const CNONCE = "OA6MHXh6VqTrRk";
const initiator = (username: string, password: string, seed = 1, digestUri = `zookeeper/${REALM}`) =>
  createDigestMd5Initiator({ digestUri, username, password, md5, rng: createPrng(seed) });

/** A server with these users. */
function acceptor(users: Readonly<Record<string, string>>, seed = 2): DigestMd5Acceptor {
  const secrets = new Map(
    Object.entries(users).map(([user, password]) => [user, digestSecret(md5, user, REALM, password)]),
  );
  const secretOf = (user: string): Uint8Array | undefined => secrets.get(user);
  return new DigestMd5Acceptor({
    service: "zookeeper",
    realm: REALM,
    secretOf,
    md5,
    rng: createPrng(seed),
  });
}

/** Returns the server's result for a response that `edit` has changed. */
function rejection(
  edit: (response: string) => string,
  users: Record<string, string> = { bob: "secret" },
): string {
  const server = acceptor(users);
  const challenge = server.respond(bytes("")) as Extract<SaslStep, { kind: "challenge" }>;
  const response = text(initiator("bob", "secret").respond(challenge.token));
  const answer = server.respond(Buffer.from(edit(response), "latin1"));
  return answer.kind === "rejected" ? answer.reason : answer.kind;
}

describe("the examples of RFC 2831, section 4", () => {
  it.each([
    {
      service: "imap",
      nonce: "OA6MG9tEQGm2hh",
      cnonce: "OA6MHXh6VqTrRk",
      response: "d388dad90d4bbd760a152321f2143af7",
      rspauth: "ea40f60335c427b5527b84dbabcdfffd",
    },
    {
      service: "acap",
      nonce: "OA9BSXrbuRhWay",
      cnonce: "OA9BSuZWMSpW8m",
      response: "6084c6db3fede7352c551284490fd0fc",
      rspauth: "2f0b3d7c3c2e486600ef710726aa2eae",
    },
  ])("$service", ({ service, nonce, cnonce, response, rspauth }) => {
    const secret = digestSecret(md5, "chris", "elwood.innosoft.com", "secret");
    const fields = { nonce, cnonce, digestUri: `${service}/elwood.innosoft.com` };
    expect(digestProof(md5, "AUTHENTICATE", secret, fields)).toBe(response);
    expect(digestProof(md5, "", secret, fields)).toBe(rspauth);
  });
});

/** From the exchanges of client-protocol 14 G49 and G50, recorded with Apache's Java client and server 3.8.0. */
const G50_CHALLENGE =
  'realm="zk-sasl-md5",nonce="n8XayTJcZ/wQreBXLRhytjm6YD56crfcRl102RlP",charset=utf-8,algorithm=md5-sess';
const G50_RESPONSE =
  'charset=utf-8,username="super",realm="zk-sasl-md5",nonce="n8XayTJcZ/wQreBXLRhytjm6YD56crfcRl102RlP",nc=00000001,' +
  'cnonce="OA6MHXh6VqTrRk",digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,' +
  "response=6da9c81579234e31fc38567e6fed7bfb,qop=auth";

describe("DIGEST-MD5 as the client", () => {
  const recorded = (password: string) =>
    createDigestMd5Initiator({
      digestUri: `zookeeper/${REALM}`,
      username: "super",
      password,
      md5,
      rng: createPrng(1),
      cnonce: CNONCE,
    });

  it("sends the same response as Java's client (G50)", () => {
    const sasl = recorded("adminsecret");
    expect(sasl.initial).toHaveLength(0);
    expect(text(sasl.respond(bytes(G50_CHALLENGE)))).toBe(G50_RESPONSE);
  });

  it("accepts the server's proof of G50, and no other", () => {
    const sasl = recorded("adminsecret");
    sasl.respond(bytes(G50_CHALLENGE));
    expect(sasl.respond(bytes("rspauth=94411b2f34ffcf5facfbb21f905ab3ef"))).toBeUndefined();
    const other = recorded("wrong");
    other.respond(bytes(G50_CHALLENGE));
    expect(other.respond(bytes("rspauth=94411b2f34ffcf5facfbb21f905ab3ef"))).toMatchObject({
      message: expect.stringMatching(/does not know the password/),
    });
  });

  it("uses a new cnonce each time", () => {
    const [one, two] = [1, 2].map((seed) => text(initiator("u", "p", seed).respond(bytes(G50_CHALLENGE))));
    expect(one).not.toBe(two);
  });

  it.each(["", "realm=x", 'nonce="a",algorithm=md5', "\u0001"])("rejects the challenge %j", (challenge) => {
    expect(initiator("u", "p").respond(bytes(challenge))).toBeInstanceOf(Error);
  });
});

describe("DIGEST-MD5 as the server", () => {
  it("offers what Java's server offers", () => {
    const answer = acceptor({}).respond(bytes("anything")) as Extract<SaslStep, { kind: "challenge" }>;
    expect(text(answer.token)).toMatch(
      /^realm="zk-sasl-md5",nonce="[A-Za-z0-9+/]{40}",charset=utf-8,algorithm=md5-sess$/,
    );
  });

  it.each([
    ["bob", "secret"],
    ["größe", "größe"],
    ["bé", "снег"],
    ["снег", "bé"],
    ['a"b\\c,d=e', 'q"\\'],
    ["empty", ""],
    [" blanks ", " "],
    ["😀", "😀"],
  ])("authenticates %j, and proves that it knows the password", (user, password) => {
    const server = acceptor({ [user]: password });
    const client = initiator(user, password);
    const challenge = server.respond(client.initial) as Extract<SaslStep, { kind: "challenge" }>;
    const end = server.respond(client.respond(challenge.token) as Uint8Array);
    expect(end).toMatchObject({ kind: "accepted", user });
    expect(client.respond((end as Extract<SaslStep, { kind: "accepted" }>).token!)).toBeUndefined();
  });

  it("distinguishes a wrong password from an unknown user, for its own log", () => {
    expect(rejection((response) => response, { bob: "other" })).toBe('wrong password for user "bob"');
    expect(rejection((response) => response, { ann: "secret" })).toBe('there is no user "bob"');
  });

  it("does not treat inherited object properties as users", () => {
    expect(rejection((response) => response.replace('"bob"', '"__proto__"'))).toBe(
      'there is no user "__proto__"',
    );
  });

  it("accepts a nonce only once", () => {
    const server = acceptor({ bob: "secret" });
    const challenge = server.respond(bytes("")) as Extract<SaslStep, { kind: "challenge" }>;
    const response = initiator("bob", "secret").respond(challenge.token) as Uint8Array;
    expect(server.respond(response).kind).toBe("accepted");
    expect(server.respond(response)).toMatchObject({ kind: "rejected" });
    const next = acceptor({ bob: "secret" }, 3);
    next.respond(bytes(""));
    expect(next.respond(response)).toMatchObject({ reason: expect.stringMatching(/for nonce/) });
  });

  it("allows no second attempt after a failure", () => {
    const server = acceptor({ bob: "secret" });
    const challenge = server.respond(bytes("")) as Extract<SaslStep, { kind: "challenge" }>;
    expect(server.respond(bytes("garbage")).kind).toBe("rejected");
    const response = initiator("bob", "secret").respond(challenge.token) as Uint8Array;
    expect(server.respond(response).kind).toBe("rejected");
  });

  // As a running Apache 3.9.5 does.
  it.each([
    ["the order does not matter", (r: string) => r.split(",").reverse().join(", "), "accepted"],
    ["no qop", (r: string) => r.replace(",qop=auth", ""), "accepted"],
    ["no nc", (r: string) => r.replace(",nc=00000001", ""), "accepted"],
    ["no maxbuf", (r: string) => r.replace(",maxbuf=65536", ""), "accepted"],
    ["no charset", (r: string) => r.replace("charset=utf-8,", ""), "accepted"],
    ["quotes around qop", (r: string) => r.replace("qop=auth", 'qop="auth"'), "accepted"],
    ["an unknown directive", (r: string) => `${r},zoo=animals`, "accepted"],
  ])("accepts a response where %s", (_what, edit, expected) => {
    expect(rejection(edit)).toBe(expected);
  });

  it.each([
    ["another realm", (r: string) => r.replace('realm="zk-sasl-md5"', 'realm="other"'), /for realm "other"/],
    ["no realm", (r: string) => r.replace('realm="zk-sasl-md5",', ""), /for realm ""/],
    ["another service", (r: string) => r.replace("zookeeper/", "imap/"), /for digest-uri "imap/],
    ["another nonce", (r: string) => r.replace(',nonce="', ',nonce="x'), /for nonce/],
    ["a second use", (r: string) => r.replace("nc=00000001", "nc=00000002"), /for nc/],
    ["integrity", (r: string) => r.replace("qop=auth", "qop=auth-int"), /for qop "auth-int"/],
    ["another charset", (r: string) => r.replace("utf-8", "latin1"), /for charset "latin1"/],
    ["no cnonce", (r: string) => r.replace(/cnonce="[^"]*",/, ""), /has no cnonce/],
    ["no user", (r: string) => r.replace('username="bob",', ""), /has no username/],
    ["no proof", (r: string) => r.replace(/response=\w+,/, ""), /has no response/],
    ["two users", (r: string) => `${r},username="eve"`, /username is there twice/],
    ["too much", (r: string) => `${r},x="${"y".repeat(5000)}"`, /more than 4096/],
    ["an open quote", (r: string) => `${r},x="`, /cannot be read/],
  ])("rejects a response with %s", (_what, edit, expected) => {
    expect(rejection(edit)).toMatch(expected);
  });

  it("never accepts random input, and never throws", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300, size: "max" }), (noise) => {
        const server = acceptor({ "": "", bob: "secret" });
        server.respond(noise);
        expect(server.respond(noise).kind).toBe("rejected");
      }),
    );
  });
});

describe("directives", () => {
  it.each([
    ['a=b, c = "d,\\"e\\\\" ,,f=g', { a: "b", c: 'd,"e\\', f: "g" }],
    ["", {}],
    ['REALM="a",realm="b"', { realm: "a" }],
  ])("of %j", (message, expected) => {
    const found = parseDirectives(bytes(message));
    expect(Object.fromEntries(found as ReadonlyMap<string, string>)).toEqual(expected);
  });

  it.each(["a", "a=", "=b", 'a="b', 'a="b"c', "a=b c"])("%j has none", (message) => {
    expect(parseDirectives(bytes(message))).toBeTypeOf("string");
  });
});

describe("other implementations", () => {
  const [username, realm, password] = ["zoë", 'ré"alm', "ÿ"];
  const digestUri = "zookeeper/realm";
  const hash = (value: string, encoding: "hex" | "latin1" = "hex") =>
    Buffer.from(md5(Buffer.from(value, "latin1"))).toString(encoding);

  /** The formula of RFC 2831, 2.1.2.1. */
  function proofOf(nonce: string, uri: string, authzid?: string): string {
    const a1 = [hash(`${username}:${realm}:${password}`, "latin1"), nonce, CNONCE]
      .concat(authzid ?? [])
      .join(":");
    return hash(`${hash(a1)}:${nonce}:00000001:${CNONCE}:auth:${hash(`AUTHENTICATE:${uri}`)}`);
  }

  it.each([
    ["utf8", undefined],
    ["utf8", "admin"],
    ["latin1", ""],
  ] as const)("can send a response of 4096 bytes in %s with the authzid %j", (encoding, authzid) => {
    const server = new DigestMd5Acceptor({
      service: "zookeeper",
      realm,
      secretOf: (user) => digestSecret(md5, user, realm, password),
      md5,
      rng: createPrng(1),
    });
    const nonce = /nonce="(.*?)"/.exec(text((server.respond(bytes("")) as { token: Uint8Array }).token))![1]!;
    const uri = `zookeeper/${realm}`;
    const response = proofOf(nonce, Buffer.from(uri, encoding).toString("latin1"), authzid);
    const fields = {
      username,
      realm,
      nonce,
      cnonce: CNONCE,
      "digest-uri": uri,
      response,
      authzid,
      charset: encoding === "utf8" ? "UTF-8" : undefined,
    };
    const token = Buffer.alloc(4096, " ");
    token.write(
      Object.entries(fields)
        .flatMap(([key, value]) => (value === undefined ? [] : `${key}=${JSON.stringify(value)}`))
        .join(),
      encoding,
    );
    expect(server.respond(token)).toMatchObject({ kind: "accepted", user: username });
    const proxyMatches = (password: string, user = username) =>
      ownLoginOf({ sasl: { mechanism: "DIGEST-MD5", username, password } }, createPrng(1)).matches(
        user,
        token,
      );
    expect([proxyMatches(password), proxyMatches("newer"), proxyMatches(password, "bob")]).toEqual([
      true,
      false,
      false,
    ]);
  });

  it.each([
    ["utf8", ",charset=utf-8"],
    ["latin1", ""],
  ] as const)("can send a challenge in %s without an algorithm", (encoding, charset) => {
    const client = createDigestMd5Initiator({
      digestUri,
      username,
      password,
      md5,
      rng: createPrng(1),
      cnonce: CNONCE,
    });
    const field = `realm=${JSON.stringify(realm)}`;
    const response = text(client.respond(Buffer.from(`${field},nonce="n"${charset}`, encoding)));
    expect(response.split(",")).toEqual(
      expect.arrayContaining([field, `response=${proofOf("n", digestUri)}`]),
    );
  });
});
