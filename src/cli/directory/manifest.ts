import { DATA_FILE, type NameRules, nameIssue } from "./file-names.ts";

const FORMAT = "menagerie-directory/1";

/** A rebuilt ensemble uses zxids again, so the time is part of it. */
export type ZnodeIdentity = readonly [czxid: number, ctime: number];

/** What the export has written. */
export interface Manifest {
  readonly root: string;
  /** The fingerprints at each path. There are several while it is being replaced, so that either version is recognized. */
  readonly entries: Map<string, readonly string[]>;
  /** The entries whose znodes are ephemeral. */
  readonly ephemerals: Set<string>;
  /** Undefined before the first update, and in a manifest of release 0.4.0. */
  tree?: readonly ZnodeIdentity[] | undefined;
  /** The modification time of the file when it was read. */
  readonly writtenAtMs: number;
}

export function manifestText({ root, tree, entries, ephemerals }: Manifest): string {
  return JSON.stringify({ format: FORMAT, root, tree, entries: [...entries], ephemerals: [...ephemerals] });
}

/** Returns undefined if the text is damaged. */
export function parseManifest(text: string, rules: NameRules, writtenAtMs: number): Manifest | undefined {
  const isName = (name: string): boolean => name === DATA_FILE || nameIssue(name, rules) === undefined;
  try {
    const { format, root, tree, entries, ephemerals } = JSON.parse(text);
    const isValid = (entries as [string, unknown[]][]).every(
      ([path, fingerprints]) =>
        path.startsWith("/") &&
        path.split("/").slice(1).every(isName) &&
        fingerprints.every((each) => typeof each === "string"),
    );
    if (format !== FORMAT || !isValid || !(tree === undefined || Array.isArray(tree))) return undefined;
    return { root, tree, entries: new Map(entries), ephemerals: new Set(ephemerals), writtenAtMs };
  } catch {
    return undefined;
  }
}
