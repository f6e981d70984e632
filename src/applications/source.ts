import { isQuotaEnforced } from "../actions/quota.ts";
import { absence } from "../actions/walk/paced-walk.ts";
import { TreeScan } from "../actions/walk/tree-scan.ts";
import { batches } from "../base/batches.ts";
import { inParallel } from "../base/concurrency.ts";
import { nextTurn } from "../base/pacing.ts";
import type { Client, GetResult } from "../client/index.ts";
import { DENIED_PATHS_MAX, type ScannedStat, scannedStat } from "../protocol/children-scan.ts";
import { childOf, nameOf } from "../protocol/path.ts";
import { type FullQuota, fullQuotas } from "../recipes/queues/full-quotas.ts";
import { APPLICATION_LIMITS } from "./limits.ts";
import type { Coverage, Omitted } from "./types.ts";

/** A znode without its data. */
export interface Znode extends Omit<ScannedStat, "pzxid" | "mtime"> {
  readonly path: string;
  readonly name: string;
  readonly bytes: number;
  readonly children: number;
}

/** A znode with one page of its children. */
export interface Place {
  readonly znode: Znode;
  readonly children: readonly Znode[];
  /** The names of children that may not be read. */
  readonly denied: readonly string[];
  readonly isFirst: boolean;
  readonly isLast: boolean;
}

/** A znode whose children are named like the items of a queue, with the first of those names. */
export interface ItemParent {
  readonly znode: Znode;
  readonly names: readonly string[];
  /** Whether they are ephemeral, as below the `lockPath` of a Curator queue. */
  readonly areLocks: boolean;
}

export interface CoveringQuota extends FullQuota {
  /** Undefined if the server does not tell, as Apache's do not. */
  readonly isEnforced: true | undefined;
}

/** What all scopes of one reading share. */
interface Reading {
  readonly client: Client;
  readonly signal: AbortSignal;
  readonly scan: TreeScan;
  readonly denied: Set<string>;
  readonly cutShort: Set<string>;
  readonly itemParents: ItemParent[];
  /** The denied znodes that a scan has counted, but not named. */
  unnamed: number;
  cost: number;
}

const NAMES_PER_PAGE = 5_000;
/** A scan reads about this many Stats for the price of one request. */
const SCANNED_PER_REQUEST = 10;
const BATCH = { count: 200, bytes: 1 << 20 };

/**
 * Reads znodes with the client's rights. A znode that is missing is left out. So is one that is denied or too wide,
 * but that is recorded, so that no result can pass for complete.
 */
export class Source {
  /** Whether a read through this scope has left something out. */
  hasGaps = false;
  readonly #reading: Reading;

  private constructor(reading: Reading) {
    this.#reading = reading;
  }

  static of(client: Client, signal: AbortSignal = new AbortController().signal): Source {
    const scan = new TreeScan(client, 0, { signal });
    return new Source({
      client,
      signal,
      scan,
      denied: new Set(),
      cutShort: new Set(),
      itemParents: [],
      unnamed: 0,
      cost: 0,
    });
  }

  /** A source for one application, whose gaps also count for this one. */
  scope(): Source {
    return new Source(this.#reading);
  }

  /** Whether the server has scans, and therefore lists children by age. It is known after the first page. */
  get hasScans(): boolean {
    return this.#reading.scan.hasScans;
  }

  /** Those that the reading has met so far. */
  get itemParents(): ItemParent[] {
    return this.#reading.itemParents;
  }

  get cost(): number {
    return Math.ceil(this.#reading.cost);
  }

  get coverage(): Coverage {
    const { denied, cutShort, unnamed } = this.#reading;
    const omitted = (paths: Set<string>, more: number): Omitted => ({
      count: paths.size + more,
      paths: [...paths].slice(0, DENIED_PATHS_MAX),
    });
    return {
      isComplete: denied.size + cutShort.size === 0,
      denied: omitted(denied, unnamed),
      cutShort: omitted(cutShort, 0),
      cost: this.cost,
    };
  }

  noteCutShort(path: string): undefined {
    this.hasGaps = true;
    this.#reading.cutShort.add(path);
  }

  async znode(path: string): Promise<Znode | undefined> {
    const { client, signal } = this.#reading;
    this.#reading.cost++;
    const stat = await client.exists(path, { signal }).catch(absence);
    if (stat === "NOAUTH") return this.#noteDenied(path);
    if (stat === null || stat === "NONODE") return undefined;
    return znodeOf(path, nameOf(path), stat.dataLength, stat.numChildren, scannedStat(stat));
  }

  /** Yields at least one page. */
  async *places(znode: Znode): AsyncGenerator<Place, void> {
    const reading = this.#reading;
    let isFirst = true;
    for await (const { page, isLast } of reading.scan.steps(znode.path, 1)) {
      reading.cost += 1 + page.entries.length;
      reading.unnamed += page.denied.count - page.denied.paths.length;
      for (const path of page.denied.paths) this.#noteDenied(path);
      const children = page.entries.map(({ name, bytes, children, stat }) =>
        znodeOf(childOf(znode.path, name), name, bytes, children, stat!),
      );
      // A server that is still sorting a wide znode sends empty pages.
      if (!isLast && children.length + page.denied.count === 0) continue;
      const denied = page.denied.paths.filter((path) => path !== znode.path).map(nameOf);
      yield { znode, children, denied, isFirst, isLast };
      isFirst = false;
    }
  }

  async firstPlace(znode: Znode): Promise<Place> {
    return (await this.places(znode).next()).value!;
  }

  /** The children with these names. A name that may not be read has the value undefined. */
  async parts(place: Place, names: readonly string[]): Promise<Map<string, Znode | undefined>> {
    const isWhole = place.isFirst && place.isLast;
    const found = isWhole ? place.children : [...(await this.stats(place.znode, names)).values()];
    const parts = new Map<string, Znode | undefined>();
    for (const name of names) {
      const znode = found.find((each) => each.name === name);
      const isDenied = this.#reading.denied.has(childOf(place.znode.path, name));
      this.hasGaps ||= isDenied;
      if (znode !== undefined || isDenied) parts.set(name, znode);
    }
    return parts;
  }

  /**
   * The names of the children, or undefined if they cannot be listed.
   * @param oldest lets a server that lists by age stop after this many
   */
  async names(parent: Znode | undefined, oldest = Number.POSITIVE_INFINITY): Promise<string[] | undefined> {
    if (parent === undefined || parent.children === 0) return [];
    const { client, signal } = this.#reading;
    const wanted = this.hasScans ? oldest : Number.POSITIVE_INFINITY;
    if (Math.min(wanted, parent.children) > APPLICATION_LIMITS.namesMax)
      return this.noteCutShort(parent.path);
    const names = new Set<string>();
    const pageSize = Math.min(wanted, NAMES_PER_PAGE);
    try {
      for await (const { children } of client.childrenPages(parent.path, { pageSize, signal })) {
        this.#reading.cost += 1 + children.length / 10;
        for (const name of children) names.add(name);
        if (names.size >= wanted) break;
        await nextTurn();
      }
    } catch (error) {
      if (absence(error) === "NOAUTH") return this.#noteDenied(parent.path);
    }
    return [...names];
  }

  /** The children with these names, by name. */
  async stats(parent: Znode | undefined, names: readonly string[]): Promise<Map<string, Znode>> {
    const found = new Map<string, Znode>();
    if (parent === undefined || names.length === 0) return found;
    if (this.hasScans && parent.children <= names.length * SCANNED_PER_REQUEST) {
      const wanted = new Set(names);
      for await (const { children } of this.places(parent))
        for (const child of children) if (wanted.has(child.name)) found.set(child.name, child);
      return found;
    }
    for (const child of await inParallel(names, (name) => this.znode(childOf(parent.path, name))))
      if (child !== undefined) found.set(child.name, child);
    return found;
  }

  /** The data of these znodes, by path. */
  async data(znodes: readonly Pick<Znode, "path" | "bytes">[]): Promise<Map<string, Uint8Array>> {
    const { client, signal } = this.#reading;
    const found = new Map<string, Uint8Array>();
    for (const batch of batches(znodes, { ...BATCH, bytesOf: ({ bytes }) => bytes })) {
      const paths = batch.map(({ path }) => path);
      for (const [at, result] of (await client.getMany(paths, { signal })).entries()) {
        if (result.isOk) found.set(paths[at]!, result.data ?? new Uint8Array(0));
        else if (absence(result.error) === "NOAUTH") this.#noteDenied(paths[at]!);
        this.#reading.cost += 1 + batch[at]!.bytes / 1024;
      }
      await nextTurn();
    }
    return found;
  }

  async dataOf(znode: Znode | undefined): Promise<Uint8Array | undefined> {
    return znode && (await this.data([znode])).get(znode.path);
  }

  /** Unlike {@link dataOf}, it tells null data from empty data, and has the Stat of the same read. */
  async stored({ path }: Znode): Promise<GetResult | undefined> {
    const { client, signal } = this.#reading;
    const [result] = await client.getMany([path], { signal });
    this.#reading.cost++;
    if (result!.isOk) return result;
    return absence(result!.error) === "NOAUTH" ? this.#noteDenied(path) : undefined;
  }

  /**
   * The quota that covers each of these paths, if it is full and may be enforced. One that may not be read is no gap of
   * the search.
   */
  async fullQuotas(
    paths: readonly string[],
    jobBytes: ReadonlyMap<string, number>,
  ): Promise<(CoveringQuota | undefined)[]> {
    const { client, signal } = this.#reading;
    this.#reading.cost++;
    const quotas = await fullQuotas(client, paths, { signal }, jobBytes);
    const first = quotas.find((quota) => quota !== undefined);
    // It is a setting of the server, so one quota tells for all.
    const isEnforced = first && (await isQuotaEnforced(client, first.path));
    return quotas.map((quota) =>
      quota === undefined || isEnforced === false ? undefined : { ...quota, isEnforced },
    );
  }

  #noteDenied(path: string): undefined {
    this.hasGaps = true;
    this.#reading.denied.add(path);
  }
}

/** It names each field, because spreading the Stat is many times slower, and a search makes one for every znode. */
function znodeOf(path: string, name: string, bytes: number, children: number, stat: ScannedStat): Znode {
  const { kind, owner, czxid, mzxid, ctime, version, cversion, aversion } = stat;
  return { path, name, bytes, children, kind, owner, czxid, mzxid, ctime, version, cversion, aversion };
}

/** The first of these znodes whose data fits into a table, without the large ones. */
export function previewable(znodes: Iterable<Znode>): Znode[] {
  const { previewedBytesMax, tableBytesMax } = APPLICATION_LIMITS;
  let total = 0;
  return [...znodes].filter(({ bytes }) => bytes <= previewedBytesMax && (total += bytes) <= tableBytesMax);
}
