import { isCode } from "../../protocol/is-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { CallContext } from "../call-context.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { type KeeperError, MisuseError, ZooKeeperError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import type { DeleteAllOptions } from "./bulk-options.ts";
import { checkDeletion, childPaths, type Subtree } from "./deletion-check.ts";
import { forEachPath, requestBatches } from "./path-batches.ts";
import type { RootGuard } from "./root-guard.ts";
import { NOT_OFFERED } from "./server-offer.ts";

/** The maximum number of passes while other clients keep creating znodes in the subtree. */
const ROUNDS_MAX = 10;
/** The memory for the names that the check of a subtree passes on to its deletion. */
const NAMES_BYTES_MAX = 8 * 1024 * 1024;

type Settings = Pick<DeleteAllOptions, "onProgress"> & {
  readonly dryRun: boolean;
  readonly requireReadable: boolean;
  readonly batchSize: number;
  readonly version: number | undefined;
  readonly guard?: RootGuard | undefined;
};

/**
 * Deletes a subtree of any size. A small one goes in one request where the server offers that. Any other is checked
 * first, and then deleted in multis, deepest level first.
 */
export class SubtreeDeletion {
  readonly #context: CallContext;
  readonly #options: CallOptions;
  readonly #settings: Settings;
  #deleted = 0;
  #total = 0;

  constructor(context: CallContext, options: CallOptions, settings: Settings) {
    this.#context = context;
    this.#options = options;
    this.#settings = settings;
  }

  async run(root: string): Promise<void> {
    try {
      await this.#run(root);
    } catch (error) {
      // The interrupted request may have had no effect, but the earlier ones had.
      throw this.#deleted > 0 && error instanceof ZooKeeperError && error.name !== "KeeperError"
        ? error.withOutcome("unknown")
        : error;
    }
  }

  async #run(root: string): Promise<void> {
    if (root === "/") throw new MisuseError('deleteAll("/") is refused: delete the children individually');
    const { dryRun, onProgress, version, requireReadable } = this.#settings;
    if (version !== undefined && (await this.#checkVersion(root, version))) return this.#count(1);
    if (!dryRun && (await this.#removeAtomically(root))) return;
    for (let round = 1; ; round++) {
      let subtree: Subtree;
      // A later round competes with a client that creates znodes, so it lists each parent again just before its deletion.
      const namesBytesMax = round === 1 ? NAMES_BYTES_MAX : 0;
      try {
        subtree = await checkDeletion(this.#context, root, { requireReadable, namesBytesMax }, this.#options);
      } catch (error) {
        if (round > 1 && isCode(error, "NONODE")) return;
        throw error;
      }
      this.#total = this.#deleted + subtree.size;
      if (dryRun) return onProgress?.(0, this.#total);
      const notEmpty = await this.#deleteLevels(root, subtree);
      if (notEmpty === undefined) return;
      if (round === ROUNDS_MAX) throw notEmpty;
    }
  }

  /**
   * Compares the root's version. Where possible a delete does that, because the server checks the
   * version before the children, and a leaf then goes in the same txn. Resolves with true if the root is deleted.
   */
  async #checkVersion(root: string, version: number): Promise<boolean> {
    const { client } = this.#context;
    const { dryRun, requireReadable } = this.#settings;
    if (dryRun || requireReadable)
      await client.multi([{ type: "check", path: root, version }], this.#options);
    if (dryRun) return false;
    try {
      await client.delete(root, { ...this.#options, version });
      return true;
    } catch (error) {
      if (isCode(error, "NOTEMPTY")) return false;
      throw error;
    }
  }

  /** Resolves with the error of a znode that has gained children, if there is one. */
  async #deleteLevels(root: string, { levels }: Subtree): Promise<KeeperError | undefined> {
    const { batchSize } = this.#settings;
    const waiting: string[] = [];
    for (const parents of levels.toReversed()) {
      for await (const paths of childPaths(this.#context, parents, this.#options)) {
        for (const path of paths) if (waiting.push(path) >= batchSize) await this.#delete(waiting.splice(0));
      }
    }
    return this.#delete([...waiting, root]);
  }

  /** Resolves with the error of the last path if that has children. Other such znodes are left for the next round. */
  async #delete(paths: readonly string[]): Promise<KeeperError | undefined> {
    let notEmpty: KeeperError | undefined;
    const { guard } = this.#settings;
    for (const batch of requestBatches(this.#context, paths, guard?.bytes)) {
      if (guard) await guard.check();
      const isDone = batch.length > 1 && (await this.#deleteTogether(batch));
      notEmpty = isDone ? undefined : await this.#deleteSingly(batch);
    }
    return notEmpty;
  }

  /** Resolves with false if another client has deleted one of the znodes, or has given it a child. */
  async #deleteTogether(paths: readonly string[]): Promise<boolean> {
    try {
      await this.#write(paths);
    } catch (error) {
      if (isCode(error, "NONODE", "NOTEMPTY")) return false;
      throw error;
    }
    this.#count(paths.length);
    return true;
  }

  /** A session's requests are executed in order, so children still go before their parents. */
  async #deleteSingly(paths: readonly string[]): Promise<KeeperError | undefined> {
    const errors = await forEachPath(this.#context, paths, (path) =>
      this.#write([path]).then(
        () => undefined,
        (error: unknown) => error,
      ),
    );
    this.#count(errors.filter((error) => error === undefined).length);
    const fatal = errors.find((error) => error !== undefined && !isCode(error, "NONODE", "NOTEMPTY"));
    if (fatal !== undefined) throw fatal;
    const last = errors.at(-1);
    return isCode(last, "NOTEMPTY") ? (last as KeeperError) : undefined;
  }

  /** Deletes znodes in one txn. */
  async #write(paths: readonly string[]): Promise<unknown> {
    const { client } = this.#context;
    const { guard } = this.#settings;
    if (guard && (await guard.delete(paths))) return;
    if (paths.length === 1) return client.delete(paths[0]!, this.#options);
    return client.multi(
      paths.map((path) => ({ type: "delete", path }) as const),
      this.#options,
    );
  }

  /** Resolves with false, and deletes nothing, unless the server accepts the subtree and all of it may be read. */
  async #removeAtomically(root: string): Promise<boolean> {
    const { batchSize, guard } = this.#settings;
    if (!(await this.#context.offer.offers(OpCode.removeRecursive, this.#options))) return false;
    const below = await this.#submit<string[]>(OpCode.listRecursive, root, batchSize).catch(declined);
    if (below === NOT_OFFERED || below.length >= batchSize) return false;
    // The list omits unreadable znodes, so the subtree exceeds this limit if it has any.
    this.#total = below.length + 1;
    const removal = guard
      ? guard.removeRecursive(this.#total)
      : this.#submit(OpCode.removeRecursive, root, this.#total);
    if ((await removal.catch(declined)) === NOT_OFFERED) return false;
    this.#count(this.#total);
    return true;
  }

  #submit<T>(opcode: number, path: string, limit: number): Promise<T | typeof NOT_OFFERED> {
    const { client, offer } = this.#context;
    const serverPath = withChroot(client.chroot, path);
    const call = new Call(opcode, serverPath, { extra: { path: serverPath, limit } });
    return offer.submit<T>(call, this.#options);
  }

  #count(deleted: number): void {
    this.#deleted += deleted;
    if (deleted > 0) this.#settings.onProgress?.(this.#deleted, Math.max(this.#total, this.#deleted));
  }
}

/** If the server declines, ordinary calls take over. They need other permissions, and report the precise error. */
function declined(error: unknown): typeof NOT_OFFERED {
  if (isCode(error, "NONODE", "NOAUTH", "NOTEMPTY", "BADARGUMENTS", "MARSHALLINGERROR")) return NOT_OFFERED;
  throw error;
}
