import { isDeepStrictEqual } from "node:util";
import type { WatchEvent, WatchEventType } from "../../../src/client/types.ts";
import { Database } from "../../../src/core/tree/database.ts";
import { parentOf } from "../../../src/protocol/path.ts";
import type { Stat } from "../../../src/protocol/records/data.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import { ZXID_ZERO, type Zxid } from "../../../src/protocol/zxid.ts";
import type { Checker, Observation, PipelinedResult } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** The subtree that this checker follows. It has no ephemerals, so all servers fire its events in the same order. */
export const MOVE_ROOT = "/m";

/** A znode from the txn `from` until its next state. */
interface State {
  readonly from: Zxid;
  readonly stat: Stat | null;
  readonly data?: string;
  readonly children?: string;
}

/**
 * Decision 51, as the application sees it: the results of pipelined requests are those of points in the committed
 * history that follow the order of the requests, and a recursive watch gets each event of that history once, in order,
 * unless it reports a gap.
 */
export class Transparency implements Checker {
  readonly name = "transparency";
  readonly kinds = ["committed", "pipelined", "streamed"] as const;
  readonly #database = new Database({ hasDigest: false, hasExtendedTypes: false, emulate353TTLNodes: false });
  readonly #states = new Map<string, State[]>();
  readonly #events: WatchEvent[] = [];
  /** The index of the event that each client must get next. */
  readonly #next = new Map<string, number>();
  /** An event can reach a client before the commit of its txn shows on any link between servers. */
  readonly #unchecked: Extract<Observation, { kind: "streamed" }>[] = [];
  /** So can a result, if its server is the only voter. */
  readonly #earlyResults: Extract<Observation, { kind: "pipelined" }>[] = [];

  see(seen: Observation): string | undefined {
    switch (seen.kind) {
      case "committed":
        for (const { bytes } of seen.txns) this.#apply(bytes);
        return this.#checkEarlyResults() ?? this.#checkEvents();
      case "pipelined":
        this.#earlyResults.push(seen);
        return this.#checkEarlyResults();
      case "streamed":
        this.#unchecked.push(seen);
        return this.#checkEvents();
      default:
        return undefined;
    }
  }

  #apply(bytes: Uint8Array): void {
    const txn = decodeTxn(bytes);
    const { zxid } = txn.header;
    const changed = new Set<string>();
    const record = (type: WatchEventType) => (path: string) => {
      if (path !== MOVE_ROOT && parentOf(path) !== MOVE_ROOT) return;
      changed.add(path);
      if (type !== "childrenChanged") this.#events.push({ type, path, zxid });
    };
    this.#database.applyTxn(txn, {
      created: record("created"),
      deleted: record("deleted"),
      dataChanged: record("dataChanged"),
      childrenChanged: record("childrenChanged"),
    });
    const { tree } = this.#database;
    for (const path of changed) {
      const node = tree.lookup(path);
      const state =
        node < 0
          ? { stat: null }
          : {
              stat: tree.stat(node),
              data: Buffer.from(tree.data(node) ?? []).toString(),
              children: [...tree.childNames(node)].sort().join(),
            };
      this.#statesOf(path).push({ from: zxid, ...state });
    }
  }

  #statesOf(path: string): State[] {
    const states = this.#states.get(path) ?? [{ from: ZXID_ZERO, stat: null }];
    this.#states.set(path, states);
    return states;
  }

  /** Reports a mismatch only once the history has passed every zxid that the results show. */
  #checkEarlyResults(): string | undefined {
    const known = this.#database.lastProcessedZxid;
    for (const seen of this.#earlyResults.splice(0)) {
      const problem = this.#checkResults(seen.client, seen.results);
      if (problem === undefined) continue;
      if (seen.results.every(({ stat }) => stat === null || Math.max(stat.mzxid, stat.pzxid) <= known))
        return problem;
      this.#earlyResults.push(seen);
    }
    return undefined;
  }

  /** Places each result at the earliest possible point, which leaves the most room for those after it. */
  #checkResults(client: string, results: readonly PipelinedResult[]): string | undefined {
    let at = ZXID_ZERO;
    for (const result of results) {
      const states = this.#statesOf(result.path);
      const state = states.find((each, index) => {
        const isInTime = result.isWrite ? each.from > at : (states[index + 1]?.from ?? Infinity) > at;
        return isInTime && shows(result, each);
      });
      if (state === undefined)
        return `${client} gets ${JSON.stringify(result)}, which is no state after its previous request's at ${show(at)}`;
      if (state.from > at) at = state.from;
    }
    return undefined;
  }

  #checkEvents(): string | undefined {
    const unchecked = this.#unchecked;
    while (unchecked.length > 0 && (unchecked[0]!.event?.zxid ?? 0) <= this.#database.lastProcessedZxid) {
      const { client, event } = unchecked.shift()!;
      const problem = event === undefined ? void this.#next.delete(client) : this.#checkEvent(client, event);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  #checkEvent(client: string, event: WatchEvent): string | undefined {
    const at = this.#next.get(client) ?? this.#events.findIndex(({ zxid }) => zxid === event.zxid);
    this.#next.set(client, at + 1);
    const expected = this.#events[at];
    if (isDeepStrictEqual({ ...event }, expected)) return undefined;
    return `${client} gets the event ${JSON.stringify(event)}, but the next one is ${JSON.stringify(expected)}`;
  }
}

function shows({ stat, data, children }: PipelinedResult, state: State): boolean {
  if (stat?.mzxid !== state.stat?.mzxid || JSON.stringify(stat) !== JSON.stringify(state.stat)) return false;
  return (data ?? state.data) === state.data && (children ?? state.children) === state.children;
}
