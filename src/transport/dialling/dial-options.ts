import type { LookupFunction } from "node:net";
import type { ConnectionOptions } from "node:tls";
import type { ConnectionAdmission } from "../admission/connection-admission.ts";
import type { JavaStores } from "./java-key-store.ts";

/** The options that can also be given as a file, with `File` appended to their name. */
export const TLS_FILES = ["ca", "cert", "key", "crl", "pfx", "keyStore", "trustStore"] as const;

type TlsFiles = { readonly [Name in (typeof TLS_FILES)[number] as `${Name}File`]?: string | undefined };

type FileKind = (typeof TLS_FILES)[number];

/** The contents that serve the same purpose as each file. */
export const SAME_PURPOSE: Readonly<Record<FileKind, readonly FileKind[]>> = {
  ca: ["ca", "trustStore"],
  trustStore: ["ca", "trustStore"],
  cert: ["cert", "pfx", "keyStore"],
  key: ["key", "pfx", "keyStore"],
  pfx: ["key", "pfx", "keyStore"],
  keyStore: ["key", "pfx", "keyStore"],
  crl: ["crl"],
};

const ALREADY_READ = Symbol("alreadyRead");

/** Internal TLS options of a command that has read its files itself, and passes their names only for messages. */
export const NAMED_CONTENTS: object = { [ALREADY_READ]: true };

/** Describes a file that is given together with contents for the same purpose, if there is one. */
export function fileConflict(
  options: TlsFiles & { readonly [Name in FileKind]?: unknown },
): string | undefined {
  if (ALREADY_READ in options) return undefined;
  for (const kind of TLS_FILES) {
    const contents = SAME_PURPOSE[kind].find((other) => options[other] !== undefined);
    if (contents !== undefined && options[`${kind}File`] !== undefined)
      return `has both ${contents} and ${kind}File: remove one of them`;
  }
  return undefined;
}

/** A client's TLS options. `TlsOptions` in `client/options.ts` documents each of them. */
export interface TlsConnectionOptions
  extends JavaStores,
    TlsFiles,
    Pick<ConnectionOptions, "ca" | "passphrase" | "servername" | "minVersion" | "maxVersion"> {
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
  readonly pfx?: Buffer | undefined;
  readonly crl?: string | Uint8Array | undefined;
  readonly load?: (() => Promise<TlsConnectionOptions>) | undefined;
  /** Is told if new contents cannot be used. Default: emits a process warning. */
  readonly warn?: ((message: string) => void) | undefined;
  readonly cipherSuites?: readonly string[] | undefined;
  readonly server?: "verified" | "nameOrAddress" | "anyName" | "unverified" | undefined;
}

/** Where and how a client connects. */
export interface DialOptions {
  readonly host: string;
  readonly port: number;
  /** Undefined for a plain connection. */
  readonly tls?: TlsConnectionOptions | undefined;
  /** Replaces the system's host name resolution. */
  readonly lookup?: LookupFunction | undefined;
  /** Paces the TLS handshakes of a process with many sessions. */
  readonly admission?: ConnectionAdmission | undefined;
}
