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
/** How many parents yield a page in each step. It determines the order of the results, which scripts may compare. */
const STEP_PARENTS = 8;
/** Parents are read concurrently as long as their next pages are expected to add up to this many znodes. */
const READ_AHEAD_ZNODES = STEP_PARENTS * PLAIN_PAGE_SIZE;

/** A page of the children of `parent`. */
export interface ScanStep {
  readonly parent: string;
  readonly page: ScanPage;
  readonly isLast: boolean;
}

/** A parent with pages left. */
interface Task {
  /** How many levels below it are wanted. */
  readonly levels: number;
  /** The expected size of a page. */
  readonly pageZnodes: number;
  readonly pages: AsyncGenerator<ScanStep, undefined>;
  /** Its next page, once that has been read, and the tasks of that page's partial entries. */
  next?: { readonly step: ScanStep; readonly subtasks: readonly Task[] } | undefined;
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
    const stack: Task[] = [{ levels, pageZnodes: PLAIN_PAGE_SIZE, pages: this.#pages(root) }];
    let done = 0;
    while (stack.length > 0) {
      signal.throwIfAborted();
      if (needsReads(stack)) await Promise.all(upcomingReads(stack).map((task) => this.#read(task)));
      const tasks = stack.splice(-STEP_PARENTS);
      stack.push(...tasks.filter(({ next }) => !next!.step.isLast));
      for (const task of tasks) {
        const { step, subtasks } = task.next!;
        task.next = undefined;
        stack.push(...subtasks);
        const { entries, rest, denied } = step.page;
        done += entries.reduce((sum, { znodes }) => sum + znodes, rest.znodes);
        this.denied.count += denied.count;
        this.denied.paths.push(...denied.paths.slice(0, DENIED_PATHS_MAX - this.denied.paths.length));
        yield step;
      }
      // Counting the total first would stall the server.
      onProgress?.(done, 0);
      if (needsReads(stack)) await nextTurn();
    }
  }

  async #read(task: Task): Promise<void> {
    const step = (await task.pages.next()).value!;
    const parents = task.levels > 1 ? step.page.entries.filter(({ isPartial }) => isPartial) : [];
    const subtasks = parents.map(({ name, children }) => ({
      levels: task.levels - 1,
      pageZnodes: Math.min(1 + children, PLAIN_PAGE_SIZE),
      pages: this.#pages(childOf(step.parent, name)),
    }));
    task.next = { step, subtasks };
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
    for (let page = await read([0, 0]); page !== undefined; ) {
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

/** Whether the next step lacks a page. */
function needsReads(stack: readonly Task[]): boolean {
  return stack.slice(-STEP_PARENTS).some(({ next }) => next === undefined);
}

/** The tasks to read now, beginning at the top of the stack. Pages that were read ahead count towards the limit. */
function upcomingReads(stack: readonly Task[]): Task[] {
  const upcoming = stack.slice(-READ_AHEAD_ZNODES).reverse();
  const unread: Task[] = [];
  let room = READ_AHEAD_ZNODES;
  for (const task of upcoming) {
    room -= task.pageZnodes;
    if (room < 0) break;
    if (task.next === undefined) unread.push(task);
    else upcoming.push(...task.next.subtasks.toReversed());
  }
  return unread;
}
