import { ActionError } from "../../actions/action-error.ts";
import { ChangeWatch } from "../../actions/follow/change-watch.ts";
import { SubtreeMirror } from "../../actions/follow/subtree-mirror.ts";
import { inspect, isWithin, serverPathOf } from "../../actions/inspect.ts";
import { hasRules } from "../../actions/permissions.ts";
import { performance, sleep } from "../../base/real-time.ts";
import type { Client } from "../../client/index.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import { type DirectoryUpdate, DirectoryWriter } from "./directory-writer.ts";
import { type FileLayout, fileLayout } from "./file-layout.ts";
import type { NameRules } from "./file-names.ts";
import type { StateFolder } from "./state-folder.ts";

/** How often all znodes and files are compared. Neither a new ACL nor a local edit fires a watch. */
const FULL_CHECK_MS = 300_000;
/** A recursive delete reaches the root last, so files are deleted only once deletions have paused for this long. */
const DELETION_PAUSE_MS = 2000;

export interface DirectoryExportOptions {
  readonly signal: AbortSignal;
  readonly onWarning: (text: string) => void;
}

/** Keeps a directory equal to a subtree. The caller holds the lock of the state folder. */
export class DirectoryExport {
  readonly watch: ChangeWatch;
  /** Why znodes are missing from the directory. Each sentence is also a warning when it first applies. */
  omissions: ReadonlySet<string> = new Set();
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
  #fullCheckAtMs = 0;

  private constructor(
    client: Client,
    root: string,
    state: StateFolder,
    rules: NameRules,
    writer: DirectoryWriter,
    options: DirectoryExportOptions,
  ) {
    this.watch = new ChangeWatch(client, root, "persistent-recursive");
    this.#client = client;
    this.#root = root;
    this.#state = state;
    this.#rules = rules;
    this.#writer = writer;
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
    const traits = await state.prepare();
    const writer = new DirectoryWriter(state, traits, await state.readManifest(traits), options.onWarning);
    return new DirectoryExport(client, root, state, traits, writer, options);
  }

  /** The znodes whose sequence counters are higher than an import of the directory would make them by its creates. */
  get lostCounters(): string[] {
    return [...this.#mirror.znodes].flatMap(([path, { stat }]) =>
      counterOf(stat) > stat.numChildren ? path : [],
    );
  }

  /**
   * Brings the directory up to date. Resolves with undefined if it is as the last successful update left it.
   * @throws ActionError if the root is missing or unreadable. The files stay then.
   */
  async update(): Promise<DirectoryUpdate | undefined> {
    const isFullCheck = performance.now() >= this.#fullCheckAtMs;
    if (isFullCheck) this.watch.hasGap = true;
    await this.watch.start();
    await this.#read();
    const isUncertain = (await this.#state.create()) || this.#published === undefined;
    if (!isFullCheck && !isUncertain && this.#version === this.#published) return undefined;
    const layout = await this.#layoutAfterDeletions();
    for (const text of layout.omissions) if (!this.omissions.has(text)) this.#options.onWarning(text);
    this.omissions = new Set(layout.omissions);
    this.#published = undefined;
    if (isFullCheck) this.#fullCheckAtMs = performance.now() + FULL_CHECK_MS;
    const update = await this.#writer.update(layout, isFullCheck || isUncertain);
    this.#published = this.#version;
    return isUncertain || update.written + update.deleted > 0 ? update : undefined;
  }

  get #version(): string {
    return JSON.stringify([this.#mirror.revision, this.#restricted]);
  }

  async #read(): Promise<void> {
    const [client, root] = [this.#client, this.#root];
    await this.#mirror.refresh();
    if (this.#mirror.unreadable.has(root))
      throw new ActionError(`You may not read ${root}, so the files stay as they are.`, "NOAUTH");
    if (!this.#mirror.znodes.has(root))
      throw new ActionError(`${root} does not exist, so the files stay as they are.`, "NONODE");
    const policies = await inspect(client, "policies", root);
    // A server without inspections does not tell what its rules restrict.
    this.#restricted =
      policies?.flatMap(({ top, restrictsReads }) => (restrictsReads ? top : [])) ??
      ((await hasRules(client)) ? ["/"] : []);
  }

  async #layoutAfterDeletions(): Promise<FileLayout> {
    const [root, { signal }] = [this.#root, this.#options];
    const isRestricted = (path: string): boolean =>
      this.#restricted.some((top) => isWithin(serverPathOf(this.#client, path), top));
    // The loop ends, because each round adds a path of the manifest.
    for (const seen = new Set<string>(); ; ) {
      const layout = fileLayout(root, this.#mirror, this.#rules, isRestricted);
      const obsolete = this.#writer.obsoletePaths(layout);
      const { cversion, version, dataLength } = this.#mirror.znodes.get(root)!.stat;
      // Applications create their missing parents, so this is how a vanished root often looks.
      if (
        obsolete.length > 0 &&
        layout.entries.size === 0 &&
        cversion === 0 &&
        version === 0 &&
        dataLength === 0
      )
        throw new ActionError(
          `${root} was created again and is still empty, so the files stay as they are.`,
          "NONODE",
        );
      if (obsolete.every((path) => seen.has(path))) return layout;
      for (const path of obsolete) seen.add(path);
      await sleep(DELETION_PAUSE_MS, signal);
      signal.throwIfAborted();
      await this.#read();
    }
  }
}
