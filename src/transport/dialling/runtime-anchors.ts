import { X509Certificate } from "node:crypto";
import tls, { type SecureContextOptions } from "node:tls";
import { pemBlocks } from "../tls/stores/pem.ts";
import { readStores } from "../tls/stores/read-store.ts";

/** The certificates that Bun or Deno trusts with these options. Neither says which one a handshake has used. */
export async function runtimeAnchors({
  ca,
  pfx,
  passphrase,
}: SecureContextOptions): Promise<X509Certificate[]> {
  const anchors = [ca || defaultCas()].flat().flatMap(certificatesIn);
  if (!(pfx instanceof Uint8Array)) return anchors;
  // The CAs of the client's own certificate are trusted too. The runtime may open a file that we cannot.
  const own = await readStores({ keyStore: { name: "pfx", bytes: pfx, password: passphrase } }).catch(
    () => undefined,
  );
  return [...anchors, ...certificatesIn(own?.cert ?? "").slice(1)];
}

function defaultCas(): readonly string[] {
  const { getCACertificates } = tls as { getCACertificates?: () => string[] };
  return getCACertificates?.() ?? tls.rootCertificates;
}

function certificatesIn(pem: string | Uint8Array): X509Certificate[] {
  return pemBlocks(Buffer.from(pem).toString(), "(?:TRUSTED |X509 )?CERTIFICATE").flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      // The runtime does not trust a damaged certificate either.
      return [];
    }
  });
}
