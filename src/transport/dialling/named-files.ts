import { X509Certificate } from "node:crypto";
import { pemText } from "../tls/stores/pem.ts";
import { isValid, readStores, type Store } from "../tls/stores/read-store.ts";
import type { TlsConnectionOptions } from "./dial-options.ts";
import { certificatesIn } from "./runtime-anchors.ts";

type Kind = "ca" | "cert" | "key" | "pfx";

/**
 * Reads `ca`, `cert`, `key` and `pfx` like a server's stores, and replaces them by PEM that node:tls takes.
 * @throws StoreError with the name of the file or option, and the cause
 */
export async function withNamedFiles(options: TlsConnectionOptions): Promise<TlsConnectionOptions> {
  const [[cert], [key], [pfx]] = [
    storesOf(options, "cert"),
    storesOf(options, "key"),
    storesOf(options, "pfx"),
  ];
  const keyStore = pfx ?? key ?? cert;
  const trusted = await Promise.all(storesOf(options, "ca").map((trustStore) => readStores({ trustStore })));
  return {
    ...options,
    ...(trusted.length > 0 && { ca: trusted.flatMap(({ ca }) => ca!).join("") }),
    ...(keyStore && (await identityIn(keyStore, pfx ?? cert ?? keyStore))),
  };
}

function storesOf(options: TlsConnectionOptions, kind: Kind): Store[] {
  const name = options[`${kind}File`] ?? kind;
  return [options[kind] ?? []]
    .flat()
    .map((part) => ({ name, bytes: Buffer.from(part), password: options.passphrase }));
}

async function identityIn(keyStore: Store, certificates: Store): Promise<TlsConnectionOptions> {
  const isOneFile = Buffer.compare(certificates.bytes, keyStore.bytes) === 0;
  const { key, cert } = await readStores(
    isOneFile ? { keyStore } : { keyStore, certificates },
    Date.now(),
    "client",
  );
  return { key, cert: cert + furtherIssuers(pemText(certificates.bytes) ?? "", cert!) };
}

/** A file that begins with its own certificate may offer several paths, of which a server knows only one. */
function furtherIssuers(file: string, chain: string): string {
  const [first, ...rest] = certificatesIn(file);
  if (!first?.raw.equals(new X509Certificate(chain).raw)) return "";
  return rest.filter((each) => isValid(each, Date.now()) && !chain.includes(String(each))).join("");
}
