import { constants, createHash, X509Certificate } from "node:crypto";
import {
  createSecureContext,
  DEFAULT_CIPHERS,
  rootCertificates,
  type SecureContext,
  type SecureContextOptions,
} from "node:tls";
import { decodeText, isMisread, lineCount, SAVE_AS_UTF8 } from "../../base/decode-text.ts";
import type { Secret } from "../../base/secret.ts";
import { reasonWithoutPath, shownPasswordPath, shownPath } from "../../base/shown-path.ts";
import type { Trust } from "./chain-validation.ts";
import { certificateExpiries, type Expiry, listExpiries } from "./expiries.ts";
import { serverKeyProblem, typeProblem } from "./key-fit.ts";
import { type Negotiation, negotiationOf } from "./negotiation.ts";
import { revocationLists } from "./revocation.ts";
import { RevocationList } from "./revocation-status.ts";
import { pemBlocks, pemText } from "./stores/pem.ts";
import { blockStarts, hasUnfinishedBlock } from "./stores/pem-markers.ts";
import {
  anchorWarnings,
  expiryWarnings,
  readStoresForRoles,
  type Store,
  StoreError,
  type Stores,
  withIssuers,
} from "./stores/read-store.ts";
import type { ReadTlsFile, TlsSettings } from "./tls-settings.ts";

/** The files that the settings name, read but not yet decoded. */
export interface TlsFiles extends Stores {
  readonly crlFile: Store | undefined;
  /** Changes whenever the contents of one of the files change. */
  readonly fingerprint: string;
}

/** The contents of the stores as plain data, which can be sent to a thread. */
export interface DecodedStores {
  readonly options: SecureContextOptions & { readonly cert?: string | undefined; readonly crl: string[] };
  readonly anchors: readonly string[] | undefined;
  readonly allowsWeakCertificates: boolean;
  readonly isCutOff: boolean;
}

/** A context for handshakes in both directions, and what an operator should know about it. */
export interface TlsMaterial {
  readonly stores: DecodedStores;
  readonly context: SecureContext;
  /** Set if the key store has another key for the connections that this side dials. */
  readonly dialContext?: SecureContext | undefined;
  /** Undefined if OpenSSL alone decides, by the public CAs. */
  readonly trust: Trust | undefined;
  /** This side's certificate and its issuers. */
  readonly chain: readonly X509Certificate[];
  /** Whether a file ends within a PEM block, as while it is being copied. */
  readonly isCutOff: boolean;
  readonly expiries: readonly Expiry[];
  /** Why no peer can connect with this key. It is also among the warnings. */
  readonly keyProblem?: string | undefined;
  readonly warnings: readonly string[];
}

const CONTEXT_OPTIONS: Omit<SecureContextOptions, "cert"> = {
  // Java trusts every certificate of a trust store, including those that are not self-signed.
  allowPartialTrustChain: true,
  honorCipherOrder: true,
  // A resumed session skips the check for expiry and revocation. A renegotiation could change the peer's identity.
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  sessionIdContext: "menagerie",
  dhparam: "auto",
};

/**
 * Reads the files that the settings name.
 * @throws StoreError that names the file
 */
export async function readTlsFiles(settings: TlsSettings, readFile: ReadTlsFile): Promise<TlsFiles> {
  const hash = createHash("sha256");
  const read = async (what: string, path: string, shown = shownPath(path)): Promise<Uint8Array> => {
    try {
      const bytes = await readFile(path);
      hash.update(bytes);
      return bytes;
    } catch (cause) {
      if (shown !== path)
        throw new StoreError(`${what} ${shown} cannot be read: ${reasonWithoutPath(cause as Error)}`);
      throw new StoreError(`${what}, ${path}, cannot be read: ${(cause as Error).message}`, { cause });
    }
  };
  const store = async (what: string, name: string | null, text?: Secret, passwordPath?: string | null) => {
    if (name === null) return undefined;
    const password = passwordPath
      ? passwordIn(
          await read(`the password file of the ${what}`, passwordPath, shownPasswordPath(passwordPath)),
          what,
        )
      : text?.reveal();
    return { name, bytes: await read(`the ${what}`, name), password };
  };
  const { keyStoreLocation, keyStorePassword, keyStorePasswordPath } = settings;
  const { trustStoreLocation, trustStorePassword, trustStorePasswordPath } = settings;
  return {
    keyStore: await store("key store", keyStoreLocation, keyStorePassword, keyStorePasswordPath),
    trustStore: await store("trust store", trustStoreLocation, trustStorePassword, trustStorePasswordPath),
    crlFile: await store("revocation list", settings.crlLocation),
    fingerprint: hash.digest("hex"),
  };
}

/**
 * Decodes the files and creates a context from them.
 * @param prefix the start of the keys in messages, such as `ssl.quorum.`
 * @param onlyDials a cipher suite restricts only the key of the side that accepts
 * @throws Error that names the file or the key
 */
export async function tlsMaterialOf(
  files: TlsFiles,
  settings: TlsSettings,
  prefix: string,
  nowMs: number,
  onlyDials = false,
): Promise<TlsMaterial> {
  if (process.versions.bun !== undefined)
    throw new Error("a server cannot use TLS on Bun: run it on Node.js");
  const { server, client } = await readStoresForRoles(files, nowMs);
  const contents = withIssuers(onlyDials ? client : server, nowMs);
  const dialling = onlyDials || client.cert === server.cert ? undefined : withIssuers(client, nowMs);
  const warnings = [
    ...expiryWarnings(contents, nowMs),
    ...anchorWarnings(contents, nowMs),
    ...cutOffWarnings(files),
    ...skippedListWarnings(files),
  ];
  const negotiation = negotiationOf(settings, prefix, (warning) => warnings.push(warning));
  const key = contents.cert && new X509Certificate(contents.cert).publicKey;
  const misfit = key && (onlyDials ? typeProblem(key) : serverKeyProblem(key, negotiation, prefix));
  const keyProblem = misfit ? `${files.keyStore?.name} cannot be used: ${misfit}` : undefined;
  if (keyProblem !== undefined) warnings.push(keyProblem);
  const crl = revocationLists(settings, prefix, files);
  const { allowsWeakCertificates = false } = settings;
  const weakKey = `${prefix}allowWeakCertificates=true`;
  if (allowsWeakCertificates)
    warnings.push(
      `${weakKey} accepts SHA-1 signatures and RSA keys of 1024 bits: remove it once they are replaced`,
    );
  const level = allowsWeakCertificates ? lowestSecurityLevel(negotiation) : {};
  const anchors = contents.ca ?? (allowsWeakCertificates ? rootCertificates : undefined);
  const options = { ...CONTEXT_OPTIONS, ...contents, ...negotiation, ...level, crl };
  try {
    return {
      dialContext: dialling && optionalContext({ ...options, ...dialling }),
      ...materialOf({
        options,
        anchors,
        allowsWeakCertificates,
        isCutOff: cutOffWarnings(files).length > 0,
      }),
      expiries: [
        ...certificateExpiries(contents.cert, contents.ca),
        ...certificateExpiries(dialling?.cert).slice(0, 1),
        ...listExpiries((files.crlFile ?? files.trustStore)?.name ?? "", crl),
      ],
      keyProblem,
      warnings,
    };
  } catch (cause) {
    const { reason, message } = cause as Error & { reason?: string };
    const advice = /too (weak|small)/.test(message)
      ? `; issue a certificate that is signed with SHA-256 and has an EC key or an RSA key of 2048 bits, or set ${weakKey} until then`
      : "";
    const name = (files.keyStore ?? files.trustStore)?.name;
    throw new StoreError(`${name} cannot be used: OpenSSL reports "${reason ?? message}"${advice}`, {
      cause,
    });
  }
}

/** A further key that OpenSSL rejects must not stop a server whose port dials nobody. */
function optionalContext(options: SecureContextOptions): SecureContext | undefined {
  try {
    return createSecureContext(options);
  } catch {
    return undefined;
  }
}

/** Creates what handshakes need. Expiries and warnings are left to the reader of the files. */
export function materialOf(stores: DecodedStores): TlsMaterial {
  const { options, anchors, allowsWeakCertificates, isCutOff } = stores;
  return {
    stores,
    context: createSecureContext(options),
    trust: anchors && {
      anchors: anchors.map((pem) => new X509Certificate(pem)),
      revocationLists: options.crl.map((pem) => new RevocationList(pem)),
      allowsWeakCertificates,
    },
    chain: pemBlocks(options.cert ?? "", "CERTIFICATE").map((pem) => new X509Certificate(pem)),
    isCutOff,
    expiries: [],
    warnings: [],
  };
}

/** OpenSSL takes its security level as part of the TLS 1.2 cipher list, which must not be empty even if unused. */
function lowestSecurityLevel({ ciphers = DEFAULT_CIPHERS, minVersion }: Negotiation): { ciphers: string } {
  const unused = minVersion === "TLSv1.3" ? ":ECDHE-RSA-AES128-GCM-SHA256" : "";
  return { ciphers: `${ciphers}${unused}:@SECLEVEL=0` };
}

/** An unfinished PEM block is skipped, as in Apache. Peers that depend on it are rejected, so operators must know. */
function cutOffWarnings({ keyStore, trustStore, crlFile }: TlsFiles): string[] {
  return [keyStore, trustStore, crlFile].flatMap((store) => {
    const text = store && pemText(store.bytes);
    if (!text || !hasUnfinishedBlock(text)) return [];
    return [`${store.name} is cut off: a block without its END line is ignored. Copy the file again`];
  });
}

/** An older list of the same CA may remain, and then nothing else would show that revocations have been lost. */
function skippedListWarnings({ trustStore, crlFile }: TlsFiles): string[] {
  const store = crlFile ?? trustStore;
  const text = (store && pemText(store.bytes)) ?? "";
  const used = new Set(blockStarts(text).map(({ at }) => at));
  return [...text.matchAll(/-----BEGIN X509 CRL-----/g)]
    .filter(({ index }) => !used.has(index))
    .map(
      ({ index }) =>
        `${store!.name} line ${lineCount(text.slice(0, index))} has a revocation list behind a comment mark, so its ` +
        "revocations do not apply. Remove the mark, or delete the list",
    );
}

/** The line end and blank lines after the password belong to the file, not to the password. */
function passwordIn(bytes: Uint8Array, store: string): string {
  const text = decodeText(bytes);
  if (isMisread(text, bytes))
    throw new StoreError(`the password file of the ${store} is not UTF-8. ${SAVE_AS_UTF8}`);
  return text.replace(/[\r\n]\s*$/, "");
}
