import { computed, signal } from "@preact/signals";
import { type Failure, PATHS_MAX, type StatResult } from "../../../src/dashboard/shared/api.ts";
import { inDisplayOrder } from "../../../src/dashboard/shared/child-names.ts";
import { call, childrenOf, failureOf } from "../../state/api.ts";
import { ancestorsOf, childOf } from "../../values/paths.ts";
import { PATH_LENGTH_MAX } from "./child-range.ts";

/** One line of the tree. */
export interface Row {
  readonly path: string;
  readonly name: string;
  readonly depth: number;
  /** Its place among its siblings, counted from 1. */
  readonly position: number;
  readonly siblings: number;
}

/** A snapshot of a znode's children. */
export interface Listing {
  readonly names: readonly string[];
  readonly failure?: Failure;
  readonly pzxid?: string;
  /** A long list is not read again before this time, however often it changes. */
  readonly keepUntil: number;
}

const STATS_MAX = 5000;
/** Selecting a znode expands it only up to this many children, which would otherwise push the rest out of view. */
const EXPANDED_MAX = 200;
/** The names of a collapsed znode are only read for the viewers, and up to this many. */
const COLLAPSED_NAMES_MAX = 50_000;
/** With this, 100,000 children are read again at most every ten seconds. */
const KEEP_MS_PER_CHILD = 0.1;

/**
 * What the browser knows of the tree. It holds the names below open znodes, and the Stats of rows that were in view.
 */
export class TreeModel {
  readonly open = signal<ReadonlySet<string>>(new Set(["/"]));
  readonly listings = signal<ReadonlyMap<string, Listing>>(new Map());
  readonly stats = signal<ReadonlyMap<string, StatResult>>(new Map());
  readonly rows = computed(() => rowsOf(this.open.value, this.listings.value));
  readonly #loading = new Set<string>();
  #revealed: string | undefined;

  toggle(path: string): void {
    const open = new Set(this.open.value);
    if (!open.delete(path)) open.add(path);
    this.open.value = open;
  }

  expand(...paths: string[]): void {
    const closed = paths.filter((each) => !this.open.value.has(each));
    if (closed.length > 0) this.open.value = new Set([...this.open.value, ...closed]);
  }

  /** Expands the ancestors of a znode, and the znode itself once it is known to have few children. */
  reveal(path: string): void {
    this.expand("/", ...ancestorsOf(path));
    this.#revealed = path;
  }

  /** Reads the Stats of the rows in view and of their ancestors, and the children of those that have changed. */
  async refresh(selected: string, rowPaths: readonly string[]): Promise<void> {
    const inView = rowPaths.filter((path) => path.length <= PATH_LENGTH_MAX);
    const paths = [
      ...new Set(["/", selected, ...inView, ...[selected, inView[0] ?? "/"].flatMap(ancestorsOf)]),
    ].slice(0, PATHS_MAX);
    const results = await call("stats", { paths });
    const stats = new Map(this.stats.value.size > STATS_MAX ? [] : this.stats.value);
    for (const [index, path] of paths.entries()) stats.set(path, results[index]!);
    this.stats.value = stats;
    const own = stats.get(selected);
    const width = typeof own === "object" ? own.numChildren : 0;
    if (this.#revealed === selected) {
      this.#revealed = undefined;
      if (width <= EXPANDED_MAX) this.expand(selected);
    }
    const listed = paths.filter(
      (path) => this.open.value.has(path) || (path === selected && width <= COLLAPSED_NAMES_MAX),
    );
    await Promise.all(listed.map((path) => this.#list(path, stats.get(path)!)));
  }

  async #list(path: string, stat: StatResult): Promise<void> {
    const known = this.listings.value.get(path);
    if (typeof stat === "string" || stat.numChildren === 0) {
      if (known?.names.length || known?.failure) this.#store(path, { names: [], keepUntil: 0 });
      return;
    }
    if (this.#loading.has(path) || known?.pzxid === stat.pzxid || performance.now() < (known?.keepUntil ?? 0))
      return;
    this.#loading.add(path);
    try {
      const names = inDisplayOrder(await childrenOf(path));
      this.#store(path, {
        names,
        pzxid: stat.pzxid,
        keepUntil: performance.now() + names.length * KEEP_MS_PER_CHILD,
      });
    } catch (error) {
      this.#store(path, {
        names: known?.names ?? [],
        failure: failureOf(error),
        keepUntil: performance.now() + 3000,
      });
    }
    this.#loading.delete(path);
  }

  #store(path: string, listing: Listing): void {
    this.listings.value = new Map(this.listings.value).set(path, listing);
  }
}

function rowsOf(open: ReadonlySet<string>, listings: ReadonlyMap<string, Listing>): Row[] {
  const rows: Row[] = [];
  const add = (row: Row): void => {
    rows.push(row);
    if (!open.has(row.path)) return;
    const names = listings.get(row.path)?.names ?? [];
    for (const [index, name] of names.entries())
      add({
        path: childOf(row.path, name),
        name,
        depth: row.depth + 1,
        position: index + 1,
        siblings: names.length,
      });
  };
  add({ path: "/", name: "/", depth: 0, position: 1, siblings: 1 });
  return rows;
}
