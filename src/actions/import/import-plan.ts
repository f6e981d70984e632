// Plans and runs an import. The dashboard's pages use this file too, so it must not depend on Node.js.

import { batches } from "../../base/batches.ts";
import { counted } from "../../base/text.ts";
import { trailingSequence } from "../../protocol/counter-marker.ts";
import { DEPTH_MAX, isTooDeep, parentOf, pathAndAncestors, validatePath } from "../../protocol/path.ts";
import { grantsMore, isMasked } from "../acl-entry.ts";
import { ActionError, listed, PostconditionError } from "../action-error.ts";
import {
  absolutePath,
  type ExportedZnode,
  ImportError,
  type SubtreeExport,
  sortedByPath,
} from "../export/export-format.ts";
import { tooOpenFor } from "./import-access.ts";
import { countersFor } from "./import-counters.ts";
import { importExposure, type Origin, type Transfer } from "./import-exposure.ts";
import { type Growth, quotaExcess } from "./import-quotas.ts";
import { type Existing, type ImportTarget, type ImportWrite, limitsOf } from "./import-target.ts";
import { charsOf, tryWrites } from "./import-trial.ts";

/** What an import does with the znodes of the file. "kept" znodes exist with other data, and are left alone. */
export type ImportCounts = Record<"created" | "updated" | "unchanged" | "kept", number>;

export interface ImportOptions {
  /** Where the root of the export goes. */
  readonly root: string;
  /** What happens to existing znodes that differ from the source. Their ACLs never change. */
  readonly existing: "reject" | "keep" | "overwrite";
  /** The ACL of the new znodes, in place of those in the source. */
  readonly acl?: readonly string[] | undefined;
  /** Gives a new znode without any other ACL that of its parent, if the parent is imported too. */
  readonly defaultAcl?: "inherited" | undefined;
  /** What an `auth` entry of `acl` stands for, as `scheme:id`. */
  readonly identities?: readonly string[] | undefined;
  /** Whether the import fails if a znode is missing in the end. Otherwise, it may be a job that was consumed. */
  readonly requiresAll?: boolean | undefined;
  /** Raises counters only along with other writes. Trying one that cannot be raised would fire watches in every run. */
  readonly raisesOnlyWithWrites?: boolean | undefined;
  /** Whether the data of an existing znode counts as equal although its bytes differ. */
  readonly acceptsData?: ((path: string, found: Exclude<Existing, string>) => boolean) | undefined;
  /** A dry run lists the finished jobs that the import would reject. */
  readonly dryRun?: boolean | undefined;
  /** For a copy or a move. A file records no rules, so those of the target at the file's root stand in. */
  readonly origin?: Origin | undefined;
  /** Reads the ACLs of the znodes that the import deletes. */
  readonly prunedAcls?: (() => Promise<ReadonlyMap<string, readonly string[]>>) | undefined;
  /** Called if znodes would be open to more clients. It throws unless the user agrees. By default, nobody does. */
  readonly confirmWidening?: ((widening: string) => void | Promise<void>) | undefined;
  readonly signal: AbortSignal;
}

/** An import that the server has checked. */
export interface ImportPlan extends Pick<ImportOptions, "acceptsData" | "requiresAll"> {
  readonly counts: ImportCounts;
  /** Where the result will differ from what the file says. {@link applyImport} adds what only writing reveals. */
  readonly warnings: string[];
  readonly writes: readonly ImportWrite[];
  /** The znodes that exist with other data, and are left alone. */
  readonly kept?: readonly string[];
  /** The sequence counters to raise after the writes. */
  readonly raises: readonly ImportWrite[];
  /** The znodes that are checked in the end. */
  readonly expected?: readonly string[];
  /** Those of them whose data is checked too, by path. */
  readonly compared?: ReadonlyMap<string, ExportedZnode>;
  /** The compared znodes that need no write. */
  readonly unchanged?: readonly { readonly path: string; readonly version: number }[];
  /** The length of the data that each overwrite replaces. */
  readonly oldLengths?: ReadonlyMap<string, number>;
}

/**
 * Compares an export with the target and has the server check every write. Changes nothing.
 * @throws {@link ImportError} if the import would stop halfway, or would reveal data
 */
export async function planImport(
  target: ImportTarget,
  file: SubtreeExport,
  options: ImportOptions,
): Promise<ImportPlan> {
  const { root, existing, acl: chosenAcl, defaultAcl, requiresAll, acceptsData, dryRun, signal } = options;
  const fault = validatePath(root);
  if (fault !== undefined) throw new ImportError(`"${root}" is not a valid target: ${fault}`);
  if (isTooDeep(root))
    throw new ImportError(
      `the target has more than ${DEPTH_MAX} levels. Name a path that is nearer to the root`,
    );
  if (file.unreadable)
    throw new ImportError(
      `the export lacks subtrees that its user could not read (${file.unreadable}). Export as a user who may read them, or remove "unreadable" from the file to import the rest`,
    );
  const writes: ImportWrite[] = [];
  const usedNumbers = new Map<string | undefined, number | undefined>();
  const storedAcls = new Map<string, readonly string[]>();
  for await (const [ancestor, found] of inspect(target, ancestorsOf(root), signal)) {
    if (found === "missing") writes.push(ancestor);
    else storedAcls.set(ancestor.path, found === "unreadable" ? [] : found.acl);
    if (typeof found === "object") usedNumbers.set(ancestor.path, found.usedNumbers);
  }

  const counts = { created: 0, updated: 0, unchanged: 0, kept: 0 };
  const otherAcls: string[] = [];
  const ephemerals: string[] = [];
  const expected: string[] = [];
  const oldLengths = new Map<string, number>();
  const znodes = sortedByPath(file.znodes).map(({ path, data, dataBase64, acl, mode, ttlMs }) => ({
    path: absolutePath(root, path),
    data,
    dataBase64,
    acl,
    ...(mode && { mode, ttlMs }),
  }));
  const kept: string[] = [];
  const acls = new Map<string | undefined, ExportedZnode["acl"]>();
  const sourceAcls = new Map(znodes.map(({ path, acl }) => [path, acl]));
  const compared = new Map<string, ExportedZnode>();
  const unchanged: { path: string; version: number }[] = [];
  for await (const [znode, found] of inspect(target, znodes, signal)) {
    if (typeof found === "object") storedAcls.set(znode.path, found.acl);
    if (typeof found === "object" && found.usedNumbers) usedNumbers.set(znode.path, found.usedNumbers);
    if (chosenAcl !== undefined) znode.acl = found === "missing" ? chosenAcl : undefined;
    else if (found === "missing" && defaultAcl === "inherited")
      znode.acl ??= inherited(znode.path, acls.get(parentOf(znode.path)));
    if (defaultAcl === "inherited") acls.set(znode.path, typeof found === "object" ? found.acl : znode.acl);
    const isAccepted = typeof found === "object" && acceptsData?.(znode.path, found);
    const { outcome, write } = decide(znode, isAccepted ? { ...found, hasSameData: true } : found, existing);
    counts[outcome]++;
    if (outcome === "kept") kept.push(znode.path);
    (typeof found === "object" && found.isEphemeral ? ephemerals : expected).push(znode.path);
    if (outcome !== "kept" && (requiresAll || existing === "overwrite")) {
      compared.set(znode.path, znode);
      if (outcome === "unchanged" && typeof found === "object" && !found.isEphemeral)
        unchanged.push({ path: znode.path, version: found.version });
    }
    if (write !== undefined) writes.push(write);
    if (outcome === "updated" && typeof found === "object") oldLengths.set(znode.path, found.dataLength);
    if (typeof found === "object" && differs(found.acl, znode.acl)) otherAcls.push(znode.path);
  }
  if (existing === "reject") rejectMixture({ kept, ephemerals });
  await tryWrites(target, writes, signal);
  const growths = levelsOf(writes)
    .flat()
    .map((write) => growthOf(write, oldLengths.get(write.path)));
  const excess = await quotaExcess(target, growths, signal);
  if (excess !== undefined)
    throw new ImportError(`${excess}. Raise or delete the quota, or make room`, "QUOTAEXCEEDED");
  const warnings = otherAcls.length === 0 ? [] : [otherAclWarning(otherAcls)];
  if (chosenAcl !== undefined) {
    const imported = [...storedAcls].filter(([path]) => sourceAcls.has(path));
    const tooOpen = tooOpenFor(chosenAcl, imported, options.identities);
    const keepsAcl = `Existing znodes keep their ACL, which allows more than the specified ACL for ${listed(tooOpen)}. Restrict them with: menagerie acl set`;
    if (tooOpen.length > 0 && existing !== "keep") throw new ImportError(keepsAcl, "CONFLICT");
    if (tooOpen.length > 0) warnings.push(keepsAcl);
  }
  // A copy or a move to a new path restores nothing.
  const isRestore = root === file.root || counts.created < znodes.length;
  const jobs = writes.flatMap(({ path, version }) =>
    isRestore && version === undefined && trailingSequence(path) !== undefined ? path : [],
  );
  const finished = jobs.filter((path) => trailingSequence(path)! < (usedNumbers.get(parentOf(path)) ?? 0));
  if (finished.length > 0 && existing !== "overwrite" && !dryRun)
    throw new ImportError(
      `the destination has already used the sequence number of ${listed(finished)}, so a finished job would run again. Remove such znodes from the source, or create them by overwriting: --overwrite, or -f in the shell`,
      "CONFLICT",
    );
  if (jobs.length > 0)
    warnings.push(
      `This creates ${counted(jobs.length, "sequential znode")}: ${listed(jobs)}. Any job among them that has been finished since will run again`,
    );
  if (ephemerals.length > 0)
    warnings.push(
      `Ephemeral znodes are left alone, and will vanish with their sessions: ${listed(ephemerals)}. Import again after that`,
    );
  if (writes.length > 0)
    await checkExposure(target, { sourceRoot: file.root, writes, sourceAcls, storedAcls }, options);
  const checks = { expected, compared, unchanged, acceptsData, requiresAll };
  const plan = { counts, warnings, writes, kept, oldLengths, ...checks };
  if (options.raisesOnlyWithWrites && writes.length === 0) return { ...plan, raises: [] };
  const recorded = new Map<string, number>();
  const parents = new Set(znodes.map(({ path }) => parentOf(path)));
  for (const { path: relative, counter, mode } of file.znodes) {
    const path = absolutePath(root, relative);
    // The server deletes a container that has a counter and no children, such as one whose children are all ephemeral.
    if (counter && (mode !== "container" || parents.has(path))) recorded.set(path, counter);
  }
  for (const path of ephemerals) recorded.delete(path);
  const { raises, tooHigh } = countersFor(
    znodes.map(({ path }) => path),
    recorded,
  );
  if (tooHigh.length > 0)
    warnings.push(
      `Names that end in 1000000000 or more are not taken for sequence numbers, so new sequential children of ${listed(tooHigh)} may sort before them`,
    );
  return { ...plan, raises };
}

/** Existing znodes would make the result differ from the source, and the caller has not said which side wins. */
export class MixtureError extends ImportError {}

function rejectMixture({ kept, ephemerals }: Record<"kept" | "ephemerals", readonly string[]>): void {
  for (const [paths, difference] of [
    [kept, "other data"],
    [ephemerals, "an ephemeral znode"],
  ] as const)
    if (paths.length > 0)
      throw new MixtureError(`the destination has ${difference} at ${listed(paths)}`, "NODEEXISTS");
}

/** Reads what {@link importExposure} still lacks, and has the user confirm what it finds. */
async function checkExposure(
  target: ImportTarget,
  known: Pick<Transfer, "sourceRoot" | "writes" | "sourceAcls"> & {
    storedAcls: Map<string, readonly string[]>;
  },
  { root, acl, origin, prunedAcls, confirmWidening, signal }: ImportOptions,
): Promise<void> {
  const { sourceRoot, writes, storedAcls } = known;
  const created = new Set(writes.flatMap(({ path, version }) => (version === undefined ? path : [])));
  // Data that is overwritten in place stays under the same rules.
  const needsRules = created.size > 0 || origin !== undefined || sourceRoot !== root;
  const [surroundings, atSource, pruned] = await Promise.all([
    needsRules ? target.surroundings(root) : { rules: [], hasChroot: false },
    origin ?? (sourceRoot === root ? undefined : target.surroundings(sourceRoot)),
    created.size > 0 ? prunedAcls?.() : undefined,
  ]);
  // These are the parents that a file only implies, and the root below a chroot.
  const unread = [...new Set([...created].map((path) => parentOf(path)!))]
    .filter((path) => !created.has(path) && !storedAcls.has(path) && (path !== "/" || surroundings.hasChroot))
    .map((path) => ({ path, data: null }));
  for await (const [{ path }, found] of inspect(target, unread, signal))
    if (typeof found === "object") storedAcls.set(path, found.acl);
  const widening = importExposure({
    ...known,
    root,
    surroundings,
    origin: origin ?? { route: "copy", rules: (atSource ?? surroundings).rules },
    prunedAcls: pruned ?? new Map(),
    hasChosenAcl: acl !== undefined,
  });
  if (widening === undefined) return;
  if (confirmWidening === undefined) throw new ImportError(widening, "CONFLICT");
  await confirmWidening(widening);
}

function inherited(path: string, parentAcl: ExportedZnode["acl"]): ExportedZnode["acl"] {
  if (!parentAcl?.some(isMasked)) return parentAcl;
  throw new ImportError(
    `${path} cannot get the ACL of its parent, because the server hides its password hashes. Specify an ACL, or log in as a user with the admin permission`,
    "INVALIDACL",
  );
}

/** Decides what to do with one znode, whose path is absolute. @throws {@link ImportError} if nothing is safe */
export function decide(
  znode: ExportedZnode,
  found: Existing,
  existing: ImportOptions["existing"],
): { readonly outcome: keyof ImportCounts; readonly write?: ImportWrite } {
  const { path, acl } = znode;
  if (found === "unreadable") throw new ImportError(`${path} exists, and you may not read it.`, "NOAUTH");
  if (found === "missing") {
    const masked = acl?.find(isMasked);
    if (masked === undefined) return { outcome: "created", write: znode };
    throw new ImportError(
      `"${masked}" in the ACL for ${path} lacks its password hash and would lock that user out. Export again as a user with the admin permission`,
      "INVALIDACL",
    );
  }
  if (found.hasSameData) return { outcome: "unchanged" };
  if (existing !== "overwrite") return { outcome: "kept" };
  if (found.isEphemeral)
    throw new ImportError(
      `${path} is ephemeral, so its data would vanish with its session. Stop that client, or remove the znode from the file`,
      "CONFLICT",
    );
  return { outcome: "updated", write: { ...znode, version: found.version } };
}

/**
 * Applies a plan level by level, parents first, and then its counters. Yields the number of writes done so far.
 * @throws {@link PostconditionError} as {@link verifyImport} does
 */
export async function* applyImport(
  target: ImportTarget,
  plan: ImportPlan,
  signal: AbortSignal,
): AsyncIterable<number> {
  const { writes, raises } = plan;
  let done = 0;
  for (const batch of levelsOf(writes).flatMap((level) => batchesFor(target, level))) {
    signal.throwIfAborted();
    await target.write(batch);
    yield (done += batch.length);
  }
  const tooLow: string[] = [];
  for (const batch of batchesFor(target, raises)) {
    signal.throwIfAborted();
    tooLow.push(...(await target.write(batch, signal)));
  }
  await verifyImport(target, plan, signal);
  if (tooLow.length > 0)
    throw new ActionError(
      `The sequence counter of ${listed(tooLow)} could not be raised, so new sequential children would repeat earlier numbers. ` +
        "That needs the permissions READ, CREATE and DELETE there and room in its quota, and for a large counter ADMIN and a Menagerie leader. " +
        "A repetition without these fails too. If the numbers do not matter, keep the znodes: all have been written.",
      "CONFLICT",
    );
}

/**
 * Reads the expected znodes again. Of two concurrent imports, the one that writes last therefore sees any mixture.
 * @throws {@link PostconditionError} if another client has changed or deleted them, or made one ephemeral
 */
export async function verifyImport(
  target: ImportTarget,
  { warnings, expected = [], compared, acceptsData, requiresAll }: ImportPlan,
  signal: AbortSignal,
): Promise<void> {
  const missing: string[] = [];
  const replaced: string[] = [];
  const changed: string[] = [];
  const znodes = expected.map((path) => compared?.get(path) ?? { path, data: null });
  for (const batch of batchesFor(target, znodes)) {
    signal.throwIfAborted();
    const results = await (target.probe && !compared?.size ? target.probe(batch) : target.inspect(batch));
    for (const [at, found] of results.entries()) {
      const { path } = batch[at]!;
      if (found === "missing") missing.push(path);
      else if (found === "ephemeral") replaced.push(path);
      else if (typeof found === "string") continue;
      else if (found.isEphemeral) replaced.push(path);
      else if (compared?.has(path) && !found.hasSameData && !acceptsData?.(path, found)) changed.push(path);
    }
  }
  if (replaced.length > 0) throw new PostconditionError(replaced, "created the ephemeral znode");
  if (changed.length > 0) throw new PostconditionError(changed, "changed");
  if (missing.length === 0) return;
  if (requiresAll || missing.length === expected.length) throw new PostconditionError(missing, "deleted");
  // Not a failure: a script that retried the import would run the consumed jobs twice.
  warnings.push(
    `Another client has already deleted ${listed(missing)}. Unless that is intended, stop it and import again`,
  );
}

function batchesFor<Znode extends ExportedZnode>(target: ImportTarget, znodes: readonly Znode[]): Znode[][] {
  return [...batches<Znode>(znodes, { ...limitsOf(target), bytesOf: charsOf })];
}

function levelsOf(writes: readonly ImportWrite[]): ImportWrite[][] {
  const levels: ImportWrite[][] = [];
  for (const write of writes)
    (levels[write.path === "/" ? 0 : write.path.split("/").length] ??= []).push(write);
  return levels;
}

/** @param oldLength undefined for a new znode */
function growthOf({ path, data, dataBase64 }: ImportWrite, oldLength: number | undefined): Growth {
  const length =
    dataBase64 === undefined
      ? new TextEncoder().encode(data ?? "").length
      : Math.floor((dataBase64.replace(/[\s=]/g, "").length * 3) / 4);
  return { path, count: oldLength === undefined ? 1 : 0, bytes: length - (oldLength ?? 0) };
}

async function* inspect<Znode extends ExportedZnode>(
  target: ImportTarget,
  znodes: readonly Znode[],
  signal: AbortSignal,
): AsyncIterable<[Znode, Existing]> {
  const missing = new Set<string | undefined>();
  for (const batch of batchesFor(target, znodes)) {
    signal.throwIfAborted();
    // Nothing can be below a missing znode, so a new subtree is inspected only in its first batch.
    const asked = batch.filter(({ path }) => !(missing.has(parentOf(path)) && missing.add(path)));
    const results = asked.length > 0 ? await target.inspect(asked) : [];
    let at = 0;
    for (const znode of batch) {
      const found = znode === asked[at] ? results[at++]! : "missing";
      if (found === "missing") missing.add(znode.path);
      yield [znode, found];
    }
  }
}

/** Missing ancestors are created with no data and the open ACL. */
function ancestorsOf(root: string): ExportedZnode[] {
  const paths = pathAndAncestors(root).slice(1, -1).reverse();
  return paths.map((path) => ({ path, data: null }));
}

/** An `auth` entry stands for whoever imports the file, so it cannot be compared with a stored ACL. */
export function isCreatorAcl(acl: readonly string[]): boolean {
  return acl.some((entry) => entry.startsWith("auth:"));
}

function differs(stored: readonly string[], wanted: readonly string[] | undefined): boolean {
  if (wanted === undefined || isCreatorAcl(wanted)) return false;
  return grantsMore(stored, wanted) || grantsMore(wanted, stored);
}

function otherAclWarning(paths: readonly string[]): string {
  return `Existing znodes keep their ACL, which differs from the file for ${listed(paths)}`;
}
