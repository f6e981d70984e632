import { createPrivateKey, X509Certificate } from "node:crypto";
import { readPkcs12 } from "../tls/stores/pkcs12.ts";
import { writePkcs12 } from "../tls/stores/pkcs12-write.ts";
import { readStores, type Store } from "../tls/stores/read-store.ts";
import { certificatesIn } from "./runtime-anchors.ts";

/**
 * OpenSSL takes the first key of a PKCS#12 store, even if it is expired or only for servers. Returns a store with just
 * the key that a server's reader chooses for a client. The other certificates stay, because the runtime trusts them.
 */
export async function withOneKey({ name, bytes, password = "" }: Store): Promise<Buffer> {
  const entries = await readPkcs12(bytes, password);
  const keys = (await entries.openKeys()).map((key) =>
    createPrivateKey({ key, format: "der", type: "pkcs8" }),
  );
  const certificates = entries.certificates.map((der) => new X509Certificate(der));
  const owned = certificates.filter((each) => keys.some((key) => each.checkPrivateKey(key)));
  if (owned.length < 2) return Buffer.from(bytes);
  const pem = [...keys.map((key) => key.export({ type: "pkcs8", format: "pem" })), ...certificates].join("");
  const chosen = await readStores({ keyStore: { name, bytes: Buffer.from(pem) } }, Date.now(), "client");
  const chain = certificatesIn(chosen.cert!).map(({ raw }) => raw);
  const others = entries.certificates.filter((der) => !chain.some((each) => each.equals(der)));
  const key = createPrivateKey(chosen.key!).export({ type: "pkcs8", format: "der" });
  // It stays in memory, so one iteration is enough.
  return writePkcs12([{ alias: "client", key, chain: [...chain, ...others] }], password, 1);
}
