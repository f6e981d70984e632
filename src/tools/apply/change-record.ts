import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText } from "../../base/decode-text.ts";
import { SERIAL_NUMBER } from "../certs/ca-register.ts";
import { replaceFiles } from "../certs/private-files.ts";
import { DirectoryError } from "./directory/directory-error.ts";
import type { HostFiles } from "./directory/ensemble-files.ts";
import { AUTHORITIES, type Authority } from "./directory/ensemble-plan.ts";

/** What a change says about one of the two CAs. A CA is identified by the hash of its public key. */
export interface CaRecord {
  readonly current: string;
  readonly replaced: readonly string[];
  /** The name and serial number of each certificate, so that any copy of the directory can revoke it. */
  readonly issued: readonly string[];
  /** The revoked serial numbers. Up to 0.5.0, only the signed lists had them. */
  readonly revoked?: readonly string[];
}

/** The latest change of an ensemble. Each host stores it before it is changed, and then the directory does. */
export interface ChangeRecord {
  /** Later than that of any earlier change, whatever the clocks say. */
  readonly timeMs: number;
  readonly author: string;
  /** If the files came from a Git checkout: its latest commit that changed them. */
  readonly commit?: string | undefined;
  /** The operator's files, by their path in the directory. A host lacks those of the other hosts. */
  readonly files: HostFiles;
  readonly cas: Readonly<Record<Authority["source"], CaRecord>>;
  /** Only in a directory whose last run has caught up: the zoo.cfg that it had before. */
  readonly beforeMerge?: string | undefined;
}

const FILE = "change.json";
const VERSION = 1;
/** A host must not make `apply` write elsewhere. */
const PATH = /^(zoo\.cfg|files(\/[^./\\][^/\\]*)+)$/;

export function formatChange(change: ChangeRecord): string {
  return `${JSON.stringify({ version: VERSION, ...change }, null, 2)}\n`;
}

/** @throws Error with a message that quotes none of the contents, which may be secret */
export function parseChange(bytes: Uint8Array): ChangeRecord {
  let change: ChangeRecord & { readonly version?: number };
  try {
    change = JSON.parse(decodeText(bytes)) ?? {};
  } catch {
    throw new Error("it is not JSON");
  }
  const { version = 0, timeMs, author, commit, files, cas, beforeMerge } = change;
  if (version > VERSION) throw new Error("a later release has written it");
  const areTexts = (list: unknown): boolean =>
    Array.isArray(list) && list.every((each) => typeof each === "string");
  const isCa = (ca: CaRecord | undefined): boolean =>
    [[ca?.current], ca?.replaced, ca?.issued, ca?.revoked ?? []].every(areTexts) &&
    (ca?.revoked ?? []).every((each) => SERIAL_NUMBER.test(each));
  const isValid =
    Number.isInteger(timeMs) &&
    (commit === undefined || (areTexts([commit]) && /^[\da-f]{40,64}$/.test(commit))) &&
    new Date(timeMs).getTime() > 0 &&
    areTexts([author, files?.["zoo.cfg"], beforeMerge ?? ""]) &&
    Object.entries(files).every(([path, text]) => PATH.test(path) && typeof text === "string") &&
    AUTHORITIES.every(({ source }) => isCa(cas?.[source]));
  if (!isValid) throw new Error("it is damaged");
  return { timeMs, author, commit, files, cas, beforeMerge };
}

export function describeChange({ author, timeMs }: ChangeRecord): string {
  return `${author} at ${new Date(timeMs).toISOString()}`;
}

/** The last change that a directory has seen. @throws DirectoryError */
export function savedChange(directory: string): ChangeRecord | undefined {
  const path = join(directory, FILE);
  try {
    return existsSync(path) ? parseChange(readFileSync(path)) : undefined;
  } catch (error) {
    throw new DirectoryError(
      `${path} cannot be used: ${(error as Error).message}. Delete it, and run menagerie apply.`,
    );
  }
}

export function saveChange(directory: string, change: ChangeRecord): void {
  replaceFiles(directory, { [FILE]: formatChange(change) });
}

/** The folder of the host that one of the operator's files is for, or undefined if it is for all. */
function ownerOf(path: string): string | undefined {
  return /^files\/(?!(?:quorum-)?tls\/)([^/]+)\//.exec(path)?.[1];
}

/** Those of the operator's files whose owner passes the test. */
export function filesOf(files: HostFiles, test: (owner: string | undefined) => boolean): HostFiles {
  return Object.fromEntries(Object.entries(files).filter(([path]) => test(ownerOf(path))));
}
