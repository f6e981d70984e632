import { ActionError } from "../actions/action-error.ts";
import { valuePathOf } from "../actions/schemas/schema-path.ts";
import { inParallel } from "../base/concurrency.ts";
import { performance, sleep } from "../base/real-time.ts";
import type { Client } from "../client/index.ts";
import { parentOf } from "../protocol/path.ts";
import { APPLICATION_LIMITS } from "./limits.ts";
import { partitionGroup } from "./partition-groups.ts";
import { lockingQueue, plainQueue } from "./queues.ts";
import type { Recognised, Recogniser } from "./recogniser.ts";
import { scheduledJob } from "./scheduled-jobs.ts";
import { curatorService, dubboService, hasServiceBeside, isVacant, vacantService } from "./services.ts";
import { type Place, Source, type Znode } from "./source.ts";
import type { Thresholds } from "./thresholds.ts";
import type { Application, ApplicationDetail, ApplicationsAt, SearchStep } from "./types.ts";

export interface SearchOptions {
  /** How many znodes to examine, besides those of the applications. */
  readonly searchedMax?: number | undefined;
  /** How far below the root an application may be. */
  readonly levels?: number | undefined;
  /** Paths whose children are all services. */
  readonly registries?: readonly string[] | undefined;
  readonly thresholds?: Thresholds | undefined;
  /** Called with the path of each znode below the root that has a JSON Schema, whether or not that znode exists. */
  readonly onConfiguration?: ((path: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Those that own all children come first, because they end the visit. */
const RECOGNISERS: readonly Recogniser[] = [
  plainQueue,
  curatorService,
  lockingQueue,
  partitionGroup,
  scheduledJob,
  dubboService,
];
/** How many znodes are visited at a time. Without scans, each visit sends a request for every child. */
const VISITS_MAX = { withScans: 32, withoutScans: 8 };
/** The reading of the applications ends a search too, once it has cost this many times the search's own limit. */
const COST_FACTOR = 10;
/** A search that finds nothing still yields this often, so that it notices a consumer that has gone. */
const QUIET_ROUNDS_MAX = 10;
const SYSTEM_PATH = "/zookeeper";

/** A znode whose children are being read. */
interface Visit {
  readonly znode: Znode;
  readonly parent: Visit | undefined;
  readonly depth: number;
  /** It gets one part in this many of the search. */
  readonly divisor: number;
  places?: AsyncGenerator<Place, void>;
  readonly matched: Set<Recogniser>;
  readonly own: Set<string>;
  seen: number;
  branches: number;
  hasService: boolean;
  /** The empty children that a sibling may yet show to be services. */
  vacant: Znode[];
}

/**
 * Finds the applications at and below `root`, and yields them as it goes.
 * @throws ActionError NONODE if `root` does not exist
 */
export async function* searchApplications(
  client: Client,
  root: string,
  options: SearchOptions = {},
): AsyncIterable<SearchStep> {
  const search = new Search(client, options);
  await search.start(root);
  for (let round = 1; await search.advance(); round++)
    if (search.found.length > 0 || round % QUIET_ROUNDS_MAX === 0) yield { applications: search.take() };
  await search.recheck();
  yield { applications: search.take(), coverage: search.source.coverage };
}

/** @throws ActionError NONODE if `path` does not exist */
export async function readApplicationsAt(
  client: Client,
  path: string,
  searchedMax: number,
  thresholds?: Thresholds,
): Promise<ApplicationsAt> {
  const search = new Search(client, { levels: 1, searchedMax, thresholds });
  await search.start(path);
  while (await search.advance());
  await search.recheck();
  const details: ApplicationDetail[] = [];
  for (const { application, rows } of search.found)
    if (application.path === path) details.push({ application, ...(await rows()) });
  return {
    details,
    below: search.take().filter((each) => each.path !== path),
    coverage: search.source.coverage,
  };
}

/**
 * Each znode divides its part of the search among its branches, and the visit that has used the least of its part goes
 * next. So a huge subtree, whether wide or deep, cannot use up the limit before its small siblings have been searched.
 */
class Search {
  readonly source: Source;
  readonly found: Recognised[] = [];
  readonly #client: Client;
  readonly #options: SearchOptions;
  readonly #searchedMax: number;
  /** The visits by the logarithm of their priority. */
  readonly #waiting: Visit[][] = [];
  /** The applications that need a second reading, and the time at which the last of them may have it. */
  readonly #undecided: Recognised[] = [];
  #recheckAtMs = 0;
  #searched = 0;

  constructor(client: Client, options: SearchOptions) {
    this.source = Source.of(client, options.signal);
    this.#client = client;
    this.#options = options;
    this.#searchedMax = options.searchedMax ?? APPLICATION_LIMITS.searchedMax;
  }

  async start(root: string): Promise<void> {
    const znode = await this.source.znode(root);
    if (znode === undefined && this.source.hasGaps) return;
    if (znode === undefined) throw new ActionError(`${root} does not exist.`, "NONODE");
    await this.#visit(visitOf(znode, undefined));
    if (!isVacant(znode) || this.source.hasGaps || this.#addIfService(znode, false)) return;
    // The siblings are read only if they would decide.
    if (vacantService(this.source, znode, { isDeclared: false, hasService: true }) === undefined) return;
    // What is denied outside the root does not make this search incomplete.
    const hasService = await hasServiceBeside(Source.of(this.#client, this.#options.signal), znode);
    this.#addIfService(znode, hasService);
  }

  /** Makes the next few visits. Resolves with false if there were none left, or a limit has been reached. */
  async advance(): Promise<boolean> {
    if (this.#searched >= this.#searchedMax || this.source.cost >= COST_FACTOR * this.#searchedMax) {
      for (const { znode } of this.#waiting.flat()) this.source.noteCutShort(znode.path);
      return false;
    }
    const count = this.source.hasScans ? VISITS_MAX.withScans : VISITS_MAX.withoutScans;
    const visits = this.#waiting.find((bucket) => bucket?.length > 0)?.splice(-count) ?? [];
    await Promise.all(visits.map((visit) => this.#visit(visit)));
    return visits.length > 0;
  }

  /** Adds the undecided applications to those found. They share one wait, so their number does not prolong it. */
  async recheck(): Promise<void> {
    const leftMs = this.#recheckAtMs - performance.now();
    if (leftMs > 0) await sleep(leftMs, this.#options.signal);
    await inParallel(this.#undecided.splice(0), async (each) => {
      const application = await each.recheck!.read();
      this.found.push({ ...each, application });
    });
  }

  take(): Application[] {
    return this.found.splice(0).map(({ application }) => application);
  }

  #schedule(visit: Visit): void {
    const work = visit.seen + Math.min(visit.znode.children, 200);
    const bucket = Math.min(63, Math.floor(Math.log2(visit.divisor * Math.max(1, work))));
    this.#waiting[bucket] ??= [];
    this.#waiting[bucket].push(visit);
  }

  /** Reads one page of children. */
  async #visit(visit: Visit): Promise<void> {
    const { znode, depth } = visit;
    // Such a server can only list all children at once.
    const widthMax = Math.max(this.#searchedMax, APPLICATION_LIMITS.searchedMax);
    if (!this.source.hasScans && visit.places === undefined && znode.children > widthMax)
      return this.source.noteCutShort(znode.path);
    visit.places ??= this.source.places(znode);
    const place = (await visit.places.next()).value!;
    if (await this.#recognise(visit, place)) return;
    const children = place.children.filter(
      ({ name, path }) => !visit.own.has(name) && this.#client.chroot + path !== SYSTEM_PATH,
    );
    for (const child of children) {
      const path = valuePathOf(child.path);
      if (path !== undefined) this.#options.onConfiguration?.(path);
    }
    this.#searched += children.length + place.denied.length;
    visit.seen += place.children.length + place.denied.length;
    if (depth === this.#options.levels) return;
    const branches = children.filter((child) => child.children > 0);
    visit.branches += branches.length;
    for (const branch of branches) this.#schedule(visitOf(branch, visit));
    for (const child of children.filter(isVacant))
      if (!this.#addIfService(child, visit.hasService) && !visit.hasService) visit.vacant.push(child);
    if (!place.isLast) this.#schedule(visit);
  }

  /** Resolves with true if an application owns all children. */
  async #recognise(visit: Visit, place: Place): Promise<boolean> {
    for (const recogniser of RECOGNISERS) {
      const recognised = visit.matched.has(recogniser)
        ? undefined
        : await recogniser(this.source.scope(), place, this.#options.thresholds ?? {});
      if (recognised === undefined) continue;
      visit.matched.add(recogniser);
      if (recognised.recheck === undefined) this.found.push(recognised);
      else {
        this.#undecided.push(recognised);
        this.#recheckAtMs = Math.max(this.#recheckAtMs, performance.now() + recognised.recheck.afterMs);
      }
      if (recogniser === curatorService && visit.parent !== undefined) {
        visit.parent.hasService = true;
        for (const sibling of visit.parent.vacant.splice(0)) this.#addIfService(sibling, true);
      }
      if (recognised.own === "all") return true;
      for (const name of recognised.own) visit.own.add(name);
    }
    return false;
  }

  #addIfService(znode: Znode, hasService: boolean): boolean {
    const isDeclared = this.#options.registries?.includes(parentOf(znode.path) ?? "") === true;
    const service = vacantService(this.source, znode, { isDeclared, hasService });
    if (service !== undefined) this.found.push(service);
    return service !== undefined;
  }
}

function visitOf(znode: Znode, parent: Visit | undefined): Visit {
  return {
    znode,
    parent,
    depth: parent === undefined ? 0 : parent.depth + 1,
    divisor: parent === undefined ? 1 : parent.divisor * parent.branches,
    matched: new Set(),
    own: new Set(),
    seen: 0,
    branches: 0,
    hasService: false,
    vacant: [],
  };
}
