import { batches } from "../../base/batches.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { childOf } from "../../protocol/path.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { KeeperError, MisuseError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import { type BulkContext, forEachPath, requestBatches } from "./bulk-context.ts";
import type { DeleteAllOptions } from "./bulk-options.ts";
import { childrenPages } from "./children-pages.ts";
import { hasCode, NOT_OFFERED } from "./server-offer.ts";

/** The most znodes that are being deleted at any time, so that other clients hardly notice. */
const STEP_ZNODES = 500;
/** How many subtrees are measured at the same time. Each can cost the server a list of a whole step. */
const LISTS_MAX = 16;
/** The maximum number of passes while other clients keep creating znodes in the subtree. */
const ROUNDS_MAX = 10;

/**
 * Deletes a subtree of any size, depth first. A small subtree goes in one request where the server offers that. The
 * rest is listed in pages and deleted in multis, so that no request or reply grows with the number of children.
 */
export class SubtreeDeletion {
  readonly #context: BulkContext;
  readonly #options: CallOptions;
  readonly #onProgress: DeleteAllOptions["onProgress"];
  /** In 0.1.0 a `version` in the options limited every delete. Only single deletes get the options to honour it. */
  readonly #isVersioned: boolean;
  #deleted = 0;

  constructor(context: BulkContext, options: CallOptions, onProgress: DeleteAllOptions["onProgress"]) {
    this.#context = context;
    this.#options = options;
    this.#onProgress = onProgress;
    this.#isVersioned = (options as { version?: unknown }).version !== undefined;
  }

  async run(path: string): Promise<void> {
    if (path === "/") throw new MisuseError('deleteAll("/") is refused: delete the children individually');
    for (let round = 1; (await this.#removeSmall([path])).length > 0; round++) {
      await this.#deleteChildren([path]);
      try {
        await this.#context.client.delete(path, this.#options);
        return this.#count(1);
      } catch (error) {
        if (round > 1 && hasCode(error, "NONODE")) return;
        if (!hasCode(error, "NOTEMPTY") || round === ROUNDS_MAX) throw error;
      }
    }
  }

  /**
   * Deletes a subtree in one txn and returns its size. Returns 0 and deletes nothing if the server does not offer that
   * or declines, if the subtree has more than `znodesMax` znodes, or if one of them may not be read.
   */
  async removeAtomically(path: string, znodesMax: number): Promise<number> {
    if (!(await this.#context.offer.offers(OpCode.removeRecursive, this.#options))) return 0;
    const below = await this.#attempt<string[]>(OpCode.listRecursive, path, znodesMax);
    if (below === NOT_OFFERED || below.length >= znodesMax) return 0;
    // The list omits unreadable znodes, so the subtree exceeds this limit if it has any.
    const size = below.length + 1;
    return (await this.#attempt(OpCode.removeRecursive, path, size)) === NOT_OFFERED ? 0 : size;
  }

  /** A znode that gains children meanwhile is left for the next round. */
  async #deleteChildren(parents: readonly string[]): Promise<void> {
    for await (const paths of this.#childrenOf(parents)) {
      for (const batch of requestBatches(this.#context, paths)) {
        const large = await this.#removeSmall(await this.#deleteLeaves(batch));
        if (large.length === 0) continue;
        await this.#deleteChildren(large);
        await this.#deleteLeaves(large);
      }
    }
  }

  async *#childrenOf(parents: readonly string[]): AsyncGenerator<string[]> {
    if (parents.length > 1 && !this.#context.offer.has(OpCode.removeRecursive)) {
      // Most of these parents are small, and would wait for each other if they were listed in turn.
      const lists = await forEachPath(this.#context, parents, (parent) => this.#allChildren(parent));
      yield lists.flat();
      return;
    }
    for (const parent of parents) yield* this.#pagesOf(parent);
  }

  async #allChildren(parent: string): Promise<string[]> {
    const paths: string[][] = [];
    for await (const page of this.#pagesOf(parent)) paths.push(page);
    return paths.flat();
  }

  async *#pagesOf(parent: string): AsyncGenerator<string[]> {
    let left: number | undefined;
    try {
      for await (const { children, stat } of childrenPages(
        this.#context,
        parent,
        undefined,
        STEP_ZNODES,
        this.#options,
      )) {
        yield children.map((name) => childOf(parent, name));
        // Without this bound, a client that keeps creating children could keep the listing going forever.
        left = (left ?? stat.numChildren) - children.length;
        if (left <= 0) return;
      }
    } catch (error) {
      if (!hasCode(error, "NONODE")) throw error;
    }
  }

  /** Deletes the znodes that have no children, and returns the others. */
  async #deleteLeaves(paths: readonly string[]): Promise<string[]> {
    const { client } = this.#context;
    if (paths.length > 1 && !this.#isVersioned) {
      const failure = await client
        .multi(
          paths.map((path) => ({ type: "delete", path })),
          this.#options,
        )
        .then(
          () => undefined,
          (error: unknown) => error,
        );
      if (failure === undefined) {
        this.#count(paths.length);
        return [];
      }
      if (!(failure instanceof KeeperError) || failure.index === undefined) throw failure;
    }
    let deleted = 0;
    const hasChildren = await forEachPath(this.#context, paths, async (path) => {
      try {
        await client.delete(path, this.#options);
        deleted++;
      } catch (error) {
        if (!hasCode(error, "NONODE", "NOTEMPTY")) throw error;
        return error.code === "NOTEMPTY";
      }
      return false;
    });
    this.#count(deleted);
    return paths.filter((_, at) => hasChildren[at]);
  }

  /** Removes the subtrees that the server takes in one request each, and returns the others. */
  async #removeSmall(paths: readonly string[]): Promise<readonly string[]> {
    if (this.#isVersioned || !(await this.#context.offer.offers(OpCode.removeRecursive, this.#options)))
      return paths;
    // The reply to a removal has no count, so each subtree is measured first.
    const measure = async (path: string): Promise<[string, number]> => {
      const below = await this.#attempt<string[]>(OpCode.listRecursive, path);
      return [path, below === NOT_OFFERED ? Number.POSITIVE_INFINITY : below.length + 1];
    };
    const left = new Map(await forEachPath(this.#context, paths, measure, LISTS_MAX));
    const small = paths.filter((path) => left.get(path)! <= STEP_ZNODES);
    for (const step of batches(small, {
      count: STEP_ZNODES,
      bytes: STEP_ZNODES,
      bytesOf: (path) => left.get(path)!,
    })) {
      let deleted = 0;
      await forEachPath(this.#context, step, async (path) => {
        if ((await this.#attempt(OpCode.removeRecursive, path)) === NOT_OFFERED) return;
        deleted += left.get(path)!;
        left.delete(path);
      });
      this.#count(deleted);
    }
    return [...left.keys()];
  }

  /** If the server declines, ordinary calls take over. They need other permissions, and report the precise error. */
  async #attempt<T>(opcode: number, path: string, limit = STEP_ZNODES): Promise<T | typeof NOT_OFFERED> {
    const { client, offer } = this.#context;
    const serverPath = withChroot(client.chroot, path);
    const call = new Call(opcode, serverPath, { extra: { path: serverPath, limit } });
    try {
      return await offer.submit<T>(call, this.#options);
    } catch (error) {
      if (hasCode(error, "NONODE", "NOAUTH", "NOTEMPTY", "BADARGUMENTS", "MARSHALLINGERROR"))
        return NOT_OFFERED;
      throw error;
    }
  }

  #count(deleted: number): void {
    this.#deleted += deleted;
    if (deleted > 0) this.#onProgress?.(this.#deleted);
  }
}
