import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { describe, expect, it } from "vitest";
import {
  expiryWarnings,
  readStores,
  type Store,
  StoreError,
} from "../../../../../src/transport/tls/stores/read-store.ts";
import { SAVED } from "../../../../support/repository/saved-text.ts";

/** Stores that keytool and openssl generated, all but one with this password. */
const STORES = new URL("../../../../golden/vectors/stores/", import.meta.url);
const PASSWORD = "secret";

function store(name: string, password = PASSWORD): Store & { readonly bytes: Buffer } {
  return { name, bytes: readFileSync(new URL(name, STORES)), password };
}

const subjectsOf = (pem: string): string[] =>
  pem
    .split(/(?<=-----END CERTIFICATE-----\n)/)
    .filter(Boolean)
    .map((one) => new X509Certificate(one).subject.replace("CN=", ""));

describe("a key store", () => {
  it.each([
    ["pem-pkcs8-ec.pem", "ec middle Root"],
    ["pem-issuers-first.pem", "ec middle Root"],
    ["pem-windows.pem", "ec middle Root"],
    ["pem-traditional-ec.pem", "ec"],
    ["pem-traditional-rsa.pem", "rsa2048"],
    ["pem-traditional-aes256.pem", "rsa1024"],
    ["pem-traditional-des3.pem", "rsa1024"],
    ["pem-traditional-des.pem", "rsa1024"],
    ["pem-traditional-ec-des.pem", "ec"],
    ["pem-pkcs8-aes256.pem", "ec"],
    ["pem-pkcs8-3des.pem", "ec"],
    ["pem-pkcs8-2des.pem", "ec"],
    ["pem-pkcs8-md5-des.pem", "ec"],
    ["pem-pkcs8-sha1-des.pem", "ec"],
    ["pem-pkcs8-rc2-40.pem", "ec"],
    ["pem-pkcs8-rc2-128.pem", "ec"],
    ["pem-pkcs8-rc4-40.pem", "ec"],
    ["pem-pkcs8-rc4-128.pem", "ec"],
    ["openssl-ec.p12", "ec middle Root"],
    ["openssl-rsa4096.p12", "rsa4096"],
    ["openssl-old.p12", "rsa1024 Root"],
    ["openssl-rc2-128.p12", "p384"],
    ["openssl-sha512.p12", "ec"],
    ["openssl-unsealed.p12", "ec"],
    ["openssl-plain.p12", "ec"],
    ["java-ec.p12", "ec middle Root"],
    ["java-8.p12", "ec middle Root"],
    ["java-ec.jks", "ec middle Root"],
    ["java-rsa4096.jks", "rsa4096"],
  ])("is read: %s", async (name, subjects) => {
    const { key, cert } = await readStores({ keyStore: store(name) });
    expect(subjectsOf(cert!).join(" ")).toBe(subjects);
    // Since Node.js 24, the default security level rejects RSA keys of less than 2048 bits.
    const level = subjects.startsWith("rsa1024") ? { ciphers: "DEFAULT@SECLEVEL=1" } : {};
    expect(() => createSecureContext({ key, cert, ...level })).not.toThrow();
  });

  it.each(Object.entries(SAVED))("in PEM may be saved by any editor: %s", async (name, save) => {
    const bytes = save(store("pem-pkcs8-ec.pem").bytes.toString());
    const { key, cert, ca } = await readStores({ keyStore: { name, bytes }, trustStore: { name, bytes } });
    expect(subjectsOf(cert!)).toEqual(["ec", "middle", "Root"]);
    expect(ca).toHaveLength(3);
    expect(() => createSecureContext({ key, cert, ca })).not.toThrow();
  });

  it("may have no password", async () => {
    const { cert } = await readStores({ keyStore: store("openssl-no-password.p12", "") });
    expect(subjectsOf(cert!)).toEqual(["ec"]);
  });

  it.each(["java-several.jks", "java-several.p12"])(
    "with several keys yields one whose certificate is valid: %s",
    async (name) => {
      const { cert } = await readStores({ keyStore: store(name) });
      expect(subjectsOf(cert!)[0]).not.toBe("expired");
    },
  );
});

describe("a trust store", () => {
  it.each([
    ["pem-trust.pem", "middle Root"],
    ["pem-trust-restricted.pem", "Root"],
    ["trust.der", "Root"],
    ["openssl-trust.p12", "middle Root"],
    ["java-trust.p12", "Root middle"],
    ["java-8-trust.p12", "Root middle"],
    ["java-trust.jks", "Root middle"],
    ["java-several.jks", "Root"],
    ["java-several.p12", "Root"],
  ])("is read: %s", async (name, subjects) => {
    const { ca } = await readStores({ trustStore: store(name) });
    expect(ca!.flatMap(subjectsOf).sort()).toEqual(subjects.split(" ").sort());
    expect(() => createSecureContext({ ca })).not.toThrow();
  });

  it("needs no password in Java's format, as in Java, or as a PEM file that also has an encrypted key", async () => {
    const { ca } = await readStores({ trustStore: store("java-several.jks", "") });
    expect(ca!.flatMap(subjectsOf)).toEqual(["Root"]);
    expect((await readStores({ trustStore: store("pem-pkcs8-aes256.pem", "") })).ca).toHaveLength(1);
  });
});

describe("an unusable store is rejected by name", () => {
  it.each([
    ["openssl-ec.p12", "wrong", /the password is wrong, or the file is damaged/],
    ["openssl-unsealed.p12", "wrong", /the password is wrong/],
    ["openssl-ec.p12", "", /the password is wrong/],
    ["java-ec.jks", "wrong", /the password is wrong/],
    ["java-ec.jks", "", /needs a password/],
    [
      "java-key-password.jks",
      PASSWORD,
      /the key "zk1" has another password than the store.*keytool -keypasswd/,
    ],
    ["pem-pkcs8-aes256.pem", "wrong", /the password is wrong/],
    ["pem-pkcs8-aes256.pem", "", /private key is encrypted, and there is no password/],
    ["pem-pkcs8-md5-des.pem", "wrong", /the password is wrong/],
    ["pem-traditional-des3.pem", "wrong", /the password is wrong/],
    ["pem-traditional-des.pem", "wrong", /the password is wrong/],
    ["java.bcfks", PASSWORD, /it is a BCFKS store, which only Java reads; .*-srcstoretype BCFKS/],
    ["java.jceks", PASSWORD, /it is a JCEKS store/],
    ["wrong-key.pem", PASSWORD, /private key belongs to none of the certificates in it \(CN=ec\)/],
    ["key-only.pem", PASSWORD, /no certificate/],
    ["pem-trust.pem", PASSWORD, /no private key in it/],
    ["java-trust.jks", PASSWORD, /no private key in it/],
    ["pem-utf16.pem", PASSWORD, /save it as UTF-8/],
    ["make.sh", PASSWORD, /it is neither PEM nor PKCS#12 nor JKS/],
  ])("%s with the password %j", async (name, password, message) => {
    const error = await readStores({ keyStore: store(name, password) }).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(StoreError);
    expect((error as Error).message).toMatch(message);
    expect((error as Error).message).toMatch(new RegExp(`^${name} cannot be used: `));
  });

  it.each([
    ["java-ec.jks", /only those of a private key; it is a key store/],
    ["java-ec.p12", /it is a key store/],
    ["key-only.pem", /there is no certificate in it/],
  ])("%s, as a trust store", async (name, message) => {
    await expect(readStores({ trustStore: store(name) })).rejects.toThrow(message);
  });

  it.each(["openssl-ec.p12", "java-ec.jks", "java-trust.jks"])("truncated anywhere: %s", async (name) => {
    const { bytes } = store(name);
    for (let length = 0; length < bytes.length; length += 97) {
      for (const password of [PASSWORD, ""]) {
        const cut = { name, bytes: bytes.subarray(0, length), password };
        await expect(readStores({ keyStore: cut }), `${length} bytes`).rejects.toThrow(StoreError);
      }
    }
  });
});

describe("a certificate outside its validity period", () => {
  it("is reported, but is not an error", async () => {
    const contents = await readStores({ keyStore: store("expired.p12") });
    expect(expiryWarnings(contents, Date.now())).toEqual([
      expect.stringMatching(/^the certificate of CN=expired expired on .* GMT$/),
    ]);
    expect(expiryWarnings(contents, 0)).toEqual([expect.stringMatching(/CN=expired is not valid before/)]);
    const valid = await readStores({ keyStore: store("java-ec.p12") });
    expect(expiryWarnings(valid, Date.now())).toEqual([]);
  });
});
