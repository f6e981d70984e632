import { isDeepStrictEqual } from "node:util";
import { ActionError, listed } from "../../actions/action-error.ts";
import { absolutePath } from "../../actions/export/export-format.ts";
import { ChangeWatch } from "../../actions/follow/change-watch.ts";
import { SubtreeMirror } from "../../actions/follow/subtree-mirror.ts";
import { inspect, isWithin, serverPathOf } from "../../actions/inspect.ts";
import { hasRules } from "../../actions/permissions.ts";
import { performance, sleep } from "../../base/real-time.ts";
import { counted } from "../../base/text.ts";
import type { Client } from "../../client/index.ts";
import { counterOf, trailingSequence } from "../../protocol/counter-marker.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";
import { DELETION_PAUSE_MS, DeletionGuard, type PendingChanges } from "./deletion-guard.ts";
import { type DirectoryUpdate, DirectoryWriter, type WriterOptions } from "./directory-writer.ts";
import { type FileLayout, fileLayout } from "./file-layout.ts";
import { DATA_FILE, fileKey, type NameRules } from "./file-names.ts";
import { isNewTree, treeIdentity, withLostFiles } from "./lost-tree.ts";
import type { Manifest } from "./manifest.ts";
import type { StateFolder } from "./state-folder.ts";

/** How often all znodes and files are compared. Neither a new ACL nor a local edit fires a watch. */
const FULL_CHECK_MS = 300_000;

export interface DirectoryExportOptions extends WriterOptions {
  readonly signal: AbortSignal;
}

/** Keeps a directory equal to a subtree. The caller holds the lock of the state folder. */
export class DirectoryExport {
  readonly watch: ChangeWatch;
  /** Why znodes are missing from the directory. Each sentence is also a warning when it first applies. */
  omissions: ReadonlySet<string> = new Set();
  /** The files and folders that stay from an earlier root. */
  lost: readonly string[] = [];
  readonly #guard = new DeletionGuard();
  readonly #manifest: Manifest;
  readonly #client: Client;
  readonly #root: string;
  readonly #state: StateFolder;
  readonly #rules: NameRules;
  readonly #writer: DirectoryWriter;
  readonly #mirror: SubtreeMirror;
  readonly #options: DirectoryExportOptions;
  /** The subtrees that a rule hides from some clients, as paths on the server. */
  #restricted: readonly string[] = [];
  /** The version that the directory shows. Undefined at the start and after a failed write. */
  #published: string | undefined;
  /** The entries of the last update. Unlike the manifest, they include the folders that existed before the export. */
  #shown: FileLayout["entries"] = new Map();
  #fullCheckAtMs = 0;

  private constructor(
    client: Client,
    root: string,
    state: StateFolder,
    rules: NameRules,
    manifest: Manifest,
    options: DirectoryExportOptions,
  ) {
    this.watch = new ChangeWatch(client, root, "persistent-recursive");
    this.#client = client;
    this.#root = root;
    this.#state = state;
    this.#rules = rules;
    this.#manifest = manifest;
    this.#writer = new DirectoryWriter(state, rules, manifest, options);
    this.#mirror = new SubtreeMirror(client, root, this.watch);
    this.#options = options;
  }

  /** Sends no request. @throws ActionError if the directory belongs to another export */
  static async open(
    client: Client,
    root: string,
    state: StateFolder,
    options: DirectoryExportOptions,
  ): Promise<DirectoryExport> {
    const rules = await state.prepare();
    return new DirectoryExport(client, root, state, rules, await state.readManifest(rules), options);
  }

  /**
   * The znodes whose sequence counters an import would not restore. Every parent has a counter, so to avoid false alarms
   * this lists only those that have sequential children, or have been emptied.
   */
  get lostCounters(): string[] {
    const { znodes } = this.#mirror;
    const numbering = new Set(
      [...znodes.keys()].filter((path) => trailingSequence(path) !== undefined).map(parentOf),
    );
    return [...znodes].flatMap(([path, { stat }]) =>
      counterOf(stat) > stat.numChildren &&
      (numbering.has(path) || (stat.numChildren === 0 && stat.pzxid > stat.mzxid))
        ? path
        : [],
    );
  }

  /** Like {@link update}, but it waits for the deletions that are held back, and so has no delay to warn of. */
  async updateCompletely(): Promise<DirectoryUpdate | undefined> {
    let total = await this.update({ reportsDelay: false });
    // The loop ends, because each round needs a new deletion, and deletions must outnumber creations.
    while (this.#guard.held.size > 0) {
      await this.#pause();
      this.#guard.releaseAtMs = 0;
      const more = await this.update({ reportsDelay: false });
      if (more !== undefined)
        total = {
          written: more.written + (total?.written ?? 0),
          deleted: more.deleted + (total?.deleted ?? 0),
        };
    }
    if (!this.#hasRoot) throw this.#missingRoot();
    return total;
  }

  /**
   * Brings the directory up to date, except for deletions that are held back until `watch.dueAtMs`. Resolves with
   * undefined if it is as the last successful update left it.
   * @throws ActionError if the root is missing or unreadable. The files stay then.
   */
  async update({ reportsDelay } = { reportsDelay: true }): Promise<DirectoryUpdate | undefined> {
    const guard = this.#guard;
    const mirror = this.#mirror;
    const { onWarning } = this.#options;
    const isFullCheck = performance.now() >= this.#fullCheckAtMs;
    if (isFullCheck) this.watch.hasGap = true;
    this.watch.dueAtMs = Infinity;
    await this.watch.start();
    await this.#read();
    const isUncertain = (await this.#state.create()) || this.#published === undefined;
    const isSettled = guard.held.size === 0 && (await this.#state.readLost())?.length === this.lost.length;
    if (!isFullCheck && !isUncertain && isSettled && this.#version === this.#published) {
      mirror.txns.forget(mirror.readEvents);
      return undefined;
    }
    const lostBefore = this.lost.length;
    const layout = await this.#guardedLayout(reportsDelay);
    for (const text of layout.omissions) if (!this.omissions.has(text)) onWarning(text);
    this.omissions = new Set(layout.omissions);
    if (this.lost.length > (isFullCheck ? 0 : lostBefore))
      onWarning(
        `${this.#root} is a new tree, so these paths in ${this.#state.directory} stay until their znodes return: ${listed(this.lost.map((path) => path.slice(1)))}. To accept the new tree and remove them, delete ${this.#state.lostList}.`,
      );
    this.#published = undefined;
    if (isFullCheck) this.#fullCheckAtMs = performance.now() + FULL_CHECK_MS;
    const update = await this.#writer.update(layout, isFullCheck || isUncertain);
    this.#published = this.#version;
    this.#shown = layout.entries;
    mirror.txns.forget(mirror.readEvents);
    // Without a root, this update has only removed the files of ephemerals. Another follows at once, to report the failure.
    this.watch.dueAtMs = this.#hasRoot ? guard.releaseAtMs : 0;
    return isUncertain || update.written + update.deleted > 0 ? update : undefined;
  }

  get #version(): string {
    return JSON.stringify([this.#mirror.revision, this.#restricted]);
  }

  get #hasRoot(): boolean {
    return this.#mirror.znodes.has(this.#root);
  }

  get #persistentPaths(): string[] {
    const { entries, ephemerals } = this.#manifest;
    return [...entries.keys()].filter((path) => !ephemerals.has(path));
  }

  #missingRoot(): ActionError {
    return new ActionError(
      `${this.#root} does not exist, so the files of its persistent znodes stay as they are.`,
      "NONODE",
    );
  }

  async #read(): Promise<void> {
    const client = this.#client;
    const root = this.#root;
    const { entries, ephemerals } = this.#manifest;
    await this.#mirror.refresh();
    if (this.#mirror.unreadable.has(root))
      throw new ActionError(`You may not read ${root}, so the files stay as they are.`, "NOAUTH");
    if (!this.#hasRoot) {
      if ([...ephemerals].some((path) => entries.has(path))) return;
      throw this.#missingRoot();
    }
    const policies = await inspect(client, "policies", root);
    // A server without inspections does not tell what its rules restrict. If it has any, all files become private,
    // so that no secret is exported as world-readable.
    this.#restricted =
      policies?.flatMap(({ top, restrictsReads }) => (restrictsReads ? top : [])) ??
      ((await hasRules(client)) ? ["/"] : []);
  }

  async #pause(): Promise<void> {
    await sleep(DELETION_PAUSE_MS, this.#options.signal);
    this.#options.signal.throwIfAborted();
  }

  /** The layout of the mirror, with the files whose deletion is held back. */
  async #guardedLayout(reportsDelay: boolean): Promise<FileLayout> {
    const layout = await this.#layout();
    const guard = this.#guard;
    const obsolete = this.#writer.obsoletePaths(layout);
    const heldBefore = guard.held.size;
    const changes = this.#pendingChanges(layout, obsolete);
    const verdict = guard.review(changes);
    if (reportsDelay && (verdict === "wait" || guard.held.size > heldBefore))
      this.#options.onWarning(
        `Delaying the deletion of the files of ${counted(changes.deleted.size, "znode")}, in case ${this.#root} is being deleted recursively.`,
      );
    if (verdict === "wait") {
      await this.#pause();
      await this.#read();
      return this.#layout();
    }
    const held = obsolete.filter((path) => guard.held.has(this.#znodeOf(path)));
    return { ...layout, kept: new Set([...layout.kept, ...held]) };
  }

  #pendingChanges({ entries }: FileLayout, obsolete: readonly string[]): PendingChanges {
    const deleted = new Set<string>();
    const vanished = new Set<string>();
    const written = new Set<string>();
    for (const path of obsolete) {
      const znode = this.#znodeOf(path);
      if (this.#mirror.znodes.has(znode)) written.add(znode);
      else (this.#manifest.ephemerals.has(path) ? vanished : deleted).add(znode);
    }
    const keyOf = (path: string): string => fileKey(path, this.#rules);
    const occupied = obsolete.filter((path) => deleted.has(this.#znodeOf(path)));
    const names = new Set(occupied.map(keyOf));
    const folders = new Set(occupied.map(parentOf));
    const created = new Set<string>();
    let blocksWrite = false;
    for (const [path, entry] of deleted.size > 0 ? entries : []) {
      const isKnownFolder = entry.data === null && this.#shown.get(path)?.data === null;
      if (!isKnownFolder && !this.#writer.hasContent(path, entry)) written.add(this.#znodeOf(path));
      if (!entry.isEphemeral && this.#writer.kindOf(path) === undefined && !this.#shown.has(path))
        created.add(this.#znodeOf(path));
      blocksWrite ||= names.has(keyOf(path)) || (entry.data !== null && folders.has(path));
    }
    return { deleted, vanished, written, created, blocksWrite, multis: this.#mirror.txns.since() };
  }

  #znodeOf(path: string): string {
    return absolutePath(this.#root, nameOf(path) === DATA_FILE ? path.slice(0, path.lastIndexOf("/")) : path);
  }

  /**
   * The layout of the mirror, with the files of a lost tree. Those are recorded before the new tree is: after a crash in
   * the other order, the next run would take them for ordinary deletions.
   */
  async #layout(): Promise<FileLayout> {
    if (!this.#hasRoot)
      return { entries: new Map(), retained: [], kept: new Set(this.#persistentPaths), omissions: [] };
    const root = this.#root;
    const state = this.#state;
    const manifest = this.#manifest;
    const writer = this.#writer;
    const isRestricted = (path: string): boolean =>
      this.#restricted.some((top) => isWithin(serverPathOf(this.#client, path), top));
    const tree = treeIdentity(root, this.#mirror.znodes);
    const recorded = await state.readLost();
    if (recorded === undefined)
      this.#options.onWarning(`${state.lostList} is damaged, so all files without a znode stay.`);
    const layout = withLostFiles(
      fileLayout(root, this.#mirror, this.#rules, isRestricted, (path) => writer.kindOf(path)),
      recorded === undefined || isNewTree(manifest, tree) ? this.#persistentPaths : recorded,
      writer,
    );
    const lost = [...layout.kept].sort();
    if (!isDeepStrictEqual(lost, recorded)) await state.writeLost(lost);
    if (!isDeepStrictEqual(tree, manifest.tree)) await state.writeManifest({ ...manifest, tree });
    manifest.tree = tree;
    this.lost = lost;
    return layout;
  }
}
