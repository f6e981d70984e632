import { setMaxListeners } from "node:events";
import { nextTurn } from "../../base/pacing.ts";
import { type Client, type GetResult, Perms } from "../../client/index.ts";
import {
  DENIED_PATHS_MAX,
  type Denied,
  emptyPage,
  SCAN_CHILDREN,
  type ScanPage,
  type ScanPosition,
  scannedStat,
} from "../../protocol/children-scan.ts";
import { childOf } from "../../protocol/path.ts";
import { ActionError } from "../action-error.ts";
import type { ActionOptions } from "../operation.ts";
import { absence } from "./paced-walk.ts";

/** How many children of a parent are read concurrently from a server without scans. A scan's page has about as many. */
const PLAIN_PAGE_SIZE = 200;
/** Parents are read concurrently as long as their next pages are expected to add up to this many znodes. */
const STEP_ZNODES_MAX = 8 * PLAIN_PAGE_SIZE;

/** A page of the children of `parent`. */
export interface ScanStep {
  readonly parent: string;
  readonly page: ScanPage;
  readonly isLast: boolean;
}

/** Reads subtrees in pages, depth first, so that its memory does not grow with the number of children. */
export class TreeScan {
  readonly denied: Denied = { count: 0, paths: [] };
  /** Becomes false once a server has turned out to lack scans. */
  hasScans = true;
  readonly #client: Client;
  readonly #top: number;
  readonly #options: ActionOptions;

  /** @param top see `ScanRequest` */
  constructor(client: Client, top: number, options: ActionOptions) {
    this.#client = client;
    this.#top = top;
    this.#options = options;
    setMaxListeners(0, options.signal);
  }

  /** Yields the pages of `root` and of all partial entries, each after the page that has its entry. */
  async *steps(root: string, levels: number = Number.POSITIVE_INFINITY): AsyncIterable<ScanStep> {
    const { signal, onProgress } = this.#options;
    const stack = [{ depth: 1, pageZnodes: PLAIN_PAGE_SIZE, pages: this.#pages(root) }];
    let done = 0;
    while (stack.length > 0) {
      signal.throwIfAborted();
      const tasks = takeStep(stack);
      const steps = await Promise.all(tasks.map(async ({ pages }) => (await pages.next()).value!));
      stack.push(...tasks.filter((_, at) => !steps[at]!.isLast));
      for (const [at, step] of steps.entries()) {
        const { entries, rest, denied } = step.page;
        const depth = tasks[at]!.depth + 1;
        for (const { name, isPartial, znodes, children } of entries) {
          done += znodes;
          if (!isPartial || depth > levels) continue;
          const pageZnodes = Math.min(1 + children, PLAIN_PAGE_SIZE);
          stack.push({ depth, pageZnodes, pages: this.#pages(childOf(step.parent, name)) });
        }
        done += rest.znodes;
        this.denied.count += denied.count;
        this.denied.paths.push(...denied.paths.slice(0, DENIED_PATHS_MAX - this.denied.paths.length));
        yield step;
      }
      // Counting the total first would stall the server.
      onProgress?.(done, 0);
      await nextTurn();
    }
  }

  async *#pages(parent: string): AsyncGenerator<ScanStep, undefined> {
    try {
      if (this.hasScans) yield* this.#scannedPages(parent);
      yield* this.#plainPages(parent);
    } catch (error) {
      const page = emptyPage();
      if (absence(error) === "NOAUTH") page.denied.count = page.denied.paths.push(parent);
      yield { parent, page, isLast: true };
    }
  }

  /** Returns only if the server has no scans, because the caller stops at the last page. */
  async *#scannedPages(parent: string): AsyncIterable<ScanStep> {
    const read = (from: ScanPosition) =>
      this.#client[SCAN_CHILDREN]({ path: parent, top: this.#top, from }, { signal: this.#options.signal });
    for (let page = await read([0, 0]); page !== undefined;) {
      yield { parent, page, isLast: page.next === undefined };
      page = await read(page.next!);
      if (page === undefined)
        throw new ActionError(`The session has moved to another server while it read ${parent}. Try again.`);
    }
    this.hasScans = false;
  }

  /** Avoids `exists`, to which older Apache servers reply without checking the ACL. */
  async #readableStat(path: string): Promise<Pick<GetResult, "stat">> {
    const result = await this.#client.getAcl(path);
    // ADMIN alone also permits getAcl.
    const provesRead = result.acl.every(({ perms }) => (perms & (Perms.read | Perms.admin)) !== Perms.admin);
    return provesRead ? result : { stat: (await this.#client.get(path)).stat };
  }

  async *#plainPages(parent: string): AsyncIterable<ScanStep> {
    const client = this.#client;
    const { signal } = this.#options;
    for await (const { children, cursor } of client.childrenPages(parent, {
      pageSize: PLAIN_PAGE_SIZE,
      signal,
    })) {
      const results = await Promise.all(
        children.map((name) => this.#readableStat(childOf(parent, name)).catch(absence)),
      );
      const page = emptyPage();
      for (const [at, result] of results.entries()) {
        const name = children[at]!;
        if (result === "NOAUTH") page.denied.count = page.denied.paths.push(childOf(parent, name));
        if (typeof result === "string") continue;
        const { dataLength: bytes, numChildren } = result.stat;
        page.entries.push({
          name,
          znodes: 1,
          bytes,
          children: numChildren,
          isPartial: numChildren > 0,
          stat: scannedStat(result.stat),
        });
      }
      yield { parent, page, isLast: cursor === undefined };
    }
  }
}

/** Removes the parents of the next step from the top of the stack. */
function takeStep<Task extends { readonly pageZnodes: number }>(stack: Task[]): Task[] {
  let start = stack.length;
  let room = STEP_ZNODES_MAX;
  while (start > 0 && stack[start - 1]!.pageZnodes <= room) room -= stack[--start]!.pageZnodes;
  return stack.splice(start);
}
