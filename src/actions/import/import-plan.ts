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
import { excessAccess } from "./import-access.ts";
import { countersFor } from "./import-counters.ts";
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
  /** For new znodes that have no ACL in the source. "inherited" is the ACL of the parent, if that is imported too. */
  readonly defaultAcl?: readonly string[] | "inherited" | undefined;
  /** What an `auth` entry of `defaultAcl` stands for, as `scheme:id`. */
  readonly identities?: readonly string[] | undefined;
  /** Whether the import fails if a znode is missing in the end. Otherwise, it may be a job that was consumed. */
  readonly requiresAll?: boolean | undefined;
  /** Raises counters only along with other writes. Trying one that cannot be raised would fire watches in every run. */
  readonly raisesOnlyWithWrites?: boolean | undefined;
  /** Whether the data of an existing znode counts as equal although its bytes differ. */
  readonly acceptsData?: ((path: string, found: Exclude<Existing, string>) => boolean) | undefined;
  /** A dry run lists the finished jobs that the import would reject. */
  readonly dryRun?: boolean | undefined;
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
  {
    root,
    existing,
    defaultAcl,
    identities,
    requiresAll,
    acceptsData,
    raisesOnlyWithWrites,
    dryRun,
    signal,
  }: ImportOptions,
): Promise<ImportPlan> {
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
  if (typeof defaultAcl === "object" && file.znodes.every(({ acl }) => acl !== undefined))
    throw new ImportError(
      "the specified ACL would apply to nothing, because each znode of the source has its own. Change the ACLs in the source",
    );
  const writes: ImportWrite[] = [];
  const usedNumbers = new Map<string | undefined, number | undefined>();
  for await (const [ancestor, found] of inspect(target, ancestorsOf(root), signal)) {
    if (found === "missing") writes.push(ancestor);
    if (typeof found === "object") usedNumbers.set(ancestor.path, found.usedNumbers);
  }

  const counts = { created: 0, updated: 0, unchanged: 0, kept: 0 };
  const otherAcls: string[] = [];
  const ephemerals: string[] = [];
  const expected: string[] = [];
  const oldLengths = new Map<string, number>();
  const tooOpen = new Set<string>();
  const exposing = new Set<string>();
  const znodes = sortedByPath(file.znodes).map(({ path, data, dataBase64, acl, mode, ttlMs }) => ({
    path: absolutePath(root, path),
    data,
    dataBase64,
    acl,
    ...(mode && { mode, ttlMs }),
  }));
  const kept: string[] = [];
  const acls = new Map<string | undefined, ExportedZnode["acl"]>();
  const withDefaultAcl = znodes.filter(({ acl }) => acl === undefined);
  const compared = new Map<string, ExportedZnode>();
  const storedAcls = new Map<string, readonly string[]>();
  const unchanged: { path: string; version: number }[] = [];
  for await (const [znode, found] of inspect(target, znodes, signal)) {
    if (typeof found === "object") storedAcls.set(znode.path, found.acl);
    if (typeof found === "object" && found.usedNumbers) usedNumbers.set(znode.path, found.usedNumbers);
    if (found === "missing")
      znode.acl ??=
        defaultAcl === "inherited" ? inherited(znode.path, acls.get(parentOf(znode.path))) : defaultAcl;
    if (defaultAcl === "inherited") acls.set(znode.path, typeof found === "object" ? found.acl : znode.acl);
    const isAccepted = typeof found === "object" && acceptsData?.(znode.path, found);
    const { outcome, write } = decide(znode, isAccepted ? { ...found, hasSameData: true } : found, existing);
    if (outcome === "updated" && typeof found === "object" && typeof defaultAcl === "object")
      rejectPublicValue(znode, found.acl, defaultAcl);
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
    if (typeof found === "object" && znode.path !== "/" && exposesChildren(found.acl, znode.acl))
      tooOpen.add(znode.path);
    if (outcome === "created" && tooOpen.has(parentOf(znode.path)!)) exposing.add(parentOf(znode.path)!);
  }
  if (existing === "reject") rejectMixture({ kept, ephemerals, exposing: [...exposing] });
  await tryWrites(target, writes, signal);
  const growths = levelsOf(writes)
    .flat()
    .map((write) => growthOf(write, oldLengths.get(write.path)));
  const excess = await quotaExcess(target, growths, signal);
  if (excess !== undefined)
    throw new ImportError(`${excess}. Raise or delete the quota, or make room`, "QUOTAEXCEEDED");
  const warnings = otherAcls.length === 0 ? [] : [otherAclWarning(otherAcls)];
  if (defaultAcl !== undefined) {
    for await (const [{ path }, found] of inspect(target, otherParents(writes, storedAcls), signal))
      if (found !== "missing") storedAcls.set(path, found === "unreadable" ? [] : found.acl);
    const { tooOpen, exposed } = excessAccess(withDefaultAcl, storedAcls, defaultAcl, identities);
    const keepsAcl = `Existing znodes keep their ACL, which allows more than the specified ACL for ${listed(tooOpen)}. Restrict them with: menagerie acl set`;
    if (tooOpen.length > 0 && existing !== "keep") throw new ImportError(keepsAcl, "CONFLICT");
    if (tooOpen.length > 0) warnings.push(keepsAcl);
    const opens = `The ACL for the new ${listed(exposed)} lets more users read than the ACL of the parent.`;
    if (exposed.length > 0 && defaultAcl === "inherited")
      throw new ImportError(
        `${opens} Pass the parent's ACL as --acl, or publish the data with --acl world:anyone:cdrwa`,
        "CONFLICT",
      );
    if (exposed.length > 0)
      warnings.push(`${opens} Unless that is intended, restrict it with: menagerie acl set`);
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
  if (exposing.size > 0)
    warnings.push(
      `The ACL of ${listed([...exposing])} lets more users list or delete the imported children than the ACL in the file. Restrict it with setAcl, or import to a new path`,
    );
  const checks = { expected, compared, unchanged, acceptsData, requiresAll };
  const plan = { counts, warnings, writes, kept, oldLengths, ...checks };
  if (raisesOnlyWithWrites && writes.length === 0) return { ...plan, raises: [] };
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

function rejectMixture({
  kept,
  ephemerals,
  exposing,
}: Record<"kept" | "ephemerals" | "exposing", readonly string[]>): void {
  for (const [paths, difference] of [
    [kept, "other data"],
    [ephemerals, "an ephemeral znode"],
    [exposing, "a more open ACL"],
  ] as const)
    if (paths.length > 0)
      throw new MixtureError(`the destination has ${difference} at ${listed(paths)}`, "NODEEXISTS");
}

/** The existing parents of new znodes that are not `known`. The ACL of `/` names administrators, so it does not count. */
function otherParents(writes: readonly ImportWrite[], known: ReadonlyMap<string, unknown>): ExportedZnode[] {
  const created = new Set(writes.flatMap(({ path, version }) => (version === undefined ? path : [])));
  return [...new Set([...created].map((path) => parentOf(path) ?? "/"))]
    .filter((path) => path !== "/" && !created.has(path) && !known.has(path))
    .map((path) => ({ path, data: null }));
}

/** An existing znode keeps its ACL, so a default ACL would not protect its new value. */
function rejectPublicValue(
  { path, acl, data, dataBase64 }: ExportedZnode,
  stored: readonly string[],
  defaultAcl: readonly string[],
): void {
  const world = stored.filter((entry) => entry.startsWith("world:"));
  if (acl === undefined && (data || dataBase64) && grantsMore(world, defaultAcl, "r"))
    throw new ImportError(
      `${path} exists with an ACL that lets more users read it than the specified ACL. Change one of the two before you overwrite its data`,
    );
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
  if (acl !== undefined && !isCreatorAcl(acl) && grantsMore(found.acl, acl, "r"))
    throw new ImportError(
      `${path} exists with an ACL that lets more users read it than the ACL in the file. Change one of the two before you overwrite its data`,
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

/** CREATE and WRITE give no access to imported children, and the import itself needs CREATE. */
function exposesChildren(stored: readonly string[], wanted: readonly string[] | undefined): boolean {
  if (wanted === undefined) return false;
  const comparable = isCreatorAcl(wanted) ? stored.filter((entry) => entry.startsWith("world:")) : stored;
  return grantsMore(comparable, wanted, "rda");
}

function differs(stored: readonly string[], wanted: readonly string[] | undefined): boolean {
  if (wanted === undefined || isCreatorAcl(wanted)) return false;
  return grantsMore(stored, wanted) || grantsMore(wanted, stored);
}

function otherAclWarning(paths: readonly string[]): string {
  return `Existing znodes keep their ACL, which differs from the file for ${listed(paths)}`;
}
