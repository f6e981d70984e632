// Login tokens, certificates, key stores and trust stores.
import { hash, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createPrng } from "../../../src/base/prng.ts";
import { JuteError } from "../../../src/protocol/jute-reader.ts";
import { decodeAuthStep, encodeAuthStep, startsWithAuthStep } from "../../../src/protocol/quorum-auth.ts";
import { buffer, int } from "../../../src/protocol/record.ts";
import { digestSecret } from "../../../src/protocol/sasl/digest-md5.ts";
import { DigestMd5Acceptor } from "../../../src/protocol/sasl/digest-md5-acceptor.ts";
import { createDigestMd5Initiator } from "../../../src/protocol/sasl/digest-md5-initiator.ts";
import { parseKeytab } from "../../../src/transport/kerberos/keytab.ts";
import { errorCodeIn, errorToken, messageIn, TOKEN_ID } from "../../../src/transport/kerberos/tokens.ts";
import { certificateNames } from "../../../src/transport/tls/client-certificate.ts";
import { readRevocationLists } from "../../../src/transport/tls/revocation.ts";
import { MalformedCertificateError } from "../../../src/transport/tls/stores/asn1.ts";
import { readStores, StoreError } from "../../../src/transport/tls/stores/read-store.ts";
import { encode } from "../../../test/support/core/core-harness.ts";
import { Refused, type Target } from "../target.ts";

const REALM = "zk-sasl-md5";
const md5 = (bytes: Uint8Array): Uint8Array => hash("md5", bytes, "buffer");
const stored = (name: string): Buffer => readFileSync(`test/golden/vectors/stores/${name}`);

/** DIGEST-MD5. Each input goes to a server as a response, and to a client as a challenge. */
export function digestTokens(): Target {
  const secret = digestSecret(md5, "bob", REALM, "pw");
  const secretOf = (user: string) => (user === "bob" ? secret : undefined);
  const begin = () => {
    const ports = { md5, rng: createPrng(1) };
    const server = new DigestMd5Acceptor({ service: "zookeeper", realm: REALM, secretOf, ...ports });
    const client = createDigestMd5Initiator({
      digestUri: `zookeeper/${REALM}`,
      username: "bob",
      password: "pw",
      ...ports,
    });
    return { server, client, challenge: (server.respond(client.initial) as { token: Uint8Array }).token };
  };
  const first = begin();
  return {
    seeds: [first.challenge, first.client.respond(first.challenge) as Uint8Array],
    read(input) {
      const { server, client } = begin();
      server.respond(input);
      client.respond(input);
    },
  };
}

/** The envelope of SASL tokens between members. */
export function quorumAuth(): Target {
  return {
    seeds: [
      encodeAuthStep({ status: 0, token: Buffer.from("token") }),
      encodeAuthStep({ status: 1, token: null }),
    ],
    rejections: [JuteError],
    read: (input) => [startsWithAuthStep(input), decodeAuthStep(input)],
  };
}

/** The parts of Kerberos tokens that we read ourselves. */
export function kerberosTokens(): Target {
  return {
    seeds: [errorToken(37, 0)],
    read: (input) => [messageIn(input, TOKEN_ID.request), errorCodeIn(input)],
  };
}

function parsedByOpenSsl(input: Buffer): X509Certificate | undefined {
  try {
    return new X509Certificate(input);
  } catch {
    return undefined;
  }
}

/** The names in a peer's certificate. As in a handshake, we read only what OpenSSL has accepted. */
export function certificates(): Target {
  return {
    seeds: ["trust.der", "pem-pkcs8-ec.pem"].map((name) => new X509Certificate(stored(name)).raw),
    rejections: [MalformedCertificateError],
    read(input) {
      const certificate = parsedByOpenSsl(input);
      return certificate && certificateNames(certificate);
    },
  };
}

/** PEM, PKCS#12 and JKS, each as a key store and as a trust store. */
export function stores(): Target {
  const names = [
    "java-ec.jks",
    "java-trust.jks",
    "openssl-unsealed.p12",
    "openssl-plain.p12",
    "pem-pkcs8-ec.pem",
    "pem-traditional-ec-des.pem",
    "pem-trust-restricted.pem",
  ];
  return {
    seeds: names.map(stored),
    rejections: [StoreError],
    async read(bytes) {
      const store = { name: "store", bytes, password: "secret" };
      let rejections = 0;
      for (const use of [{ keyStore: store }, { trustStore: store }]) {
        await readStores(use).catch((error) => {
          if (!(error instanceof StoreError) || ++rejections === 2) throw error;
        });
      }
    },
  };
}

/** A revocation list, as PEM and as DER. */
export function revocationLists(): Target {
  const pem = readFileSync("reliability/fuzz/targets/revocation-list.pem");
  return {
    seeds: [pem, Buffer.from(pem.toString().replace(/-----.*/g, ""), "base64")],
    rejections: [Refused],
    read(bytes) {
      try {
        readRevocationLists({ name: "list", bytes });
      } catch (error) {
        throw (error as Error).message.startsWith("list cannot be used") ? new Refused() : error;
      }
    },
  };
}

/** A keytab with two keys, and a deleted entry between them. */
export function keytabs(): Target {
  const principal = "\0\x02\0\x05REALM\0\x02zk\0\x04host";
  const entry = encode(buffer, Buffer.from(`${principal}\0\0\0\x01time\x01\0\x11\0\x10${"k".repeat(16)}`));
  return {
    seeds: [Buffer.concat([Uint8Array.of(5, 2), entry, encode(int, -4, int, 0), entry])],
    rejections: [Refused],
    read(input) {
      if (parseKeytab(input) === undefined) throw new Refused();
    },
  };
}
