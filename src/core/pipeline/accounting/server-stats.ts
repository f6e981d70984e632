import { Summary } from "../../../base/summary.ts";
import { ObservedWriters } from "../../access/rules/observed-writers.ts";
import type { Rule } from "../../access/rules/rule.ts";
import { RuleHits } from "../../access/rules/rule-hits.ts";
import type { RuleSet } from "../../access/rules/rule-set.ts";
import type { RequestObserver } from "./request-observer.ts";
import { newCounters, type ServerCounterName } from "./server-counters.ts";
import type { UsageObserver } from "./usage-observer.ts";

/**
 * The machine's own statistics, under ZooKeeper's metric names (operations 3). They are plain fields that are
 * incremented on the hot path; the metrics registry reads them on demand.
 */
export class ServerStats {
  /**
   * Set by a host that traces requests. It is kept here because it outlives the roles of a member, as the numbers do.
   */
  observer: RequestObserver | undefined;
  /** Set by the host, like {@link observer}. */
  usage: UsageObserver | undefined;
  /**
   * The share of one processor that the server gets while it has work, from 0 to 1. The host measures it. As a field
   * of this class, its first fraction would make V8 discard the optimised code of the whole request path.
   */
  readonly processor: { share: number } = { share: 1 };
  /** The rules of `clientLimits`. The host may replace them between steps. */
  limitRules: readonly Rule[] = [];
  /** The rules that the log has last been told about. */
  loggedRules: RuleSet | undefined;
  readonly ruleHits = new RuleHits();
  readonly observedWriters = new ObservedWriters();
  /** Packets since the start or the last reset; the host adds what it serves itself (four-letter words). */
  packetsReceived = 0;
  packetsSent = 0;
  readonly latency = new Summary();
  authFailedCount = 0;
  /** Bytes of replies and watch events without the frame's length, as Apache counts; -1 before the first. */
  lastResponseBytes = -1;
  minResponseBytes = -1;
  maxResponseBytes = -1;

  readonly counters = newCounters();
  readonly summaries = newSummaries();
  /** Bytes per write and read, by the first component of the path. */
  readonly writePerNamespace = new NamespaceSummaries(0);
  readonly readPerNamespace = new NamespaceSummaries(STAT_BYTES);
  /** Requests rejected by a hard quota, by the first component of the path. */
  readonly quotaExceededPerNamespace = new Map<string, number>();

  get readLatency(): Summary {
    return this.summaries.readlatency;
  }

  get updateLatency(): Summary {
    return this.summaries.updatelatency;
  }

  /** Counts a request that was not rejected. A read counts even if its reply is an error. */
  countOperation({ counter }: { readonly counter: ServerCounterName | undefined }): void {
    const { counters } = this;
    counters.op_count_total++;
    // Finding a field by a name that varies costs 3 % of a pipelined read, so the most frequent reads are spelled out.
    if (counter === "op_count_get_data") counters.op_count_get_data++;
    else if (counter === "op_count_exists") counters.op_count_exists++;
    else if (counter !== undefined) counters[counter]++;
  }

  /** Records the size of a reply or a watch event. */
  countResponse(bytes: number): void {
    this.lastResponseBytes = bytes;
    if (this.minResponseBytes < 0 || bytes < this.minResponseBytes) this.minResponseBytes = bytes;
    if (bytes > this.maxResponseBytes) this.maxResponseBytes = bytes;
  }

  /**
   * What `srst` resets here: latency, packets, response sizes, authentication failures. Counters and summaries, which
   * it resets as well (seen on Apache 3.8.0), are reset by the metrics registry.
   */
  reset(): void {
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.latency.reset();
    this.authFailedCount = 0;
    this.lastResponseBytes = this.minResponseBytes = this.maxResponseBytes = -1;
  }
}

/** Clients choose the namespaces, so their number needs a limit. All further ones share one summary. */
const NAMESPACES_MAX = 1000;
/** Longer names also share that summary. They would be useless as labels, and slow to look up. */
const NAMESPACE_CHARS_MAX = 255;
const OTHER_NAMESPACES = "<others>";
/** What Apache adds to a read for the znode's stat; it adds nothing to a write. */
const STAT_BYTES = 68;

/** One summary per first path component (`app` for `/app/x`). */
export class NamespaceSummaries {
  readonly #summaries = new Map<string, Summary>();
  readonly #extraBytes: number;
  /** Most requests use the same namespace as the one before. Remembering it saves a substring and a hash. */
  #latest: Summary | undefined;
  #latestName = "";

  /** @param extraBytes what counts besides path and data */
  constructor(extraBytes: number) {
    this.#extraBytes = extraBytes;
  }

  /** A node of `path` was read or written; `bytes` is its data. The root belongs to no namespace. */
  add(path: string, bytes: number): void {
    if (this.#latest === undefined || !isInNamespace(path, this.#latestName)) {
      const namespace = namespaceOf(path);
      if (namespace === "") return;
      this.#latestName = namespace;
      this.#latest = this.#summaries.get(namespace) ?? this.#create(namespace);
    }
    this.#latest.add(path.length + bytes + this.#extraBytes);
  }

  entries(): Iterable<readonly [string, Summary]> {
    return this.#summaries.entries();
  }

  #create(namespace: string): Summary {
    const key = this.#summaries.size < NAMESPACES_MAX ? namespace : OTHER_NAMESPACES;
    return this.#summaries.getOrInsertComputed(key, () => new Summary());
  }
}

function isInNamespace(path: string, name: string): boolean {
  if (path.length <= name.length) return false;
  for (let at = 0; at < name.length; at++) if (path.charCodeAt(at + 1) !== name.charCodeAt(at)) return false;
  return path.length === name.length + 1 || path[name.length + 1] === "/";
}

/** Returns `app` for `/app/x` and `/app`, and "" for the root. All very long names give the same placeholder. */
export function namespaceOf(path: string): string {
  const slash = path.indexOf("/", 1);
  const end = slash < 0 ? path.length : slash;
  return end > NAMESPACE_CHARS_MAX + 1 ? OTHER_NAMESPACES : path.slice(1, end);
}

function newSummaries() {
  return {
    /** ms from arrival to reply. */
    readlatency: new Summary(),
    updatelatency: new Summary(),
    /** ms from the txn's time stamp to its apply. */
    propagation_latency: new Summary(),
    /** ms a read waited behind the writes of its session. */
    read_commitproc_time_ms: new Summary(),
    /** ms a request waited in the throttler. */
    request_throttle_queue_time_ms: new Summary(),
    connection_token_deficit: new Summary(),
    /** Watches fired by one event. */
    node_created_watch_count: new Summary(),
    node_deleted_watch_count: new Summary(),
    node_changed_watch_count: new Summary(),
    node_children_watch_count: new Summary(),
  };
}
