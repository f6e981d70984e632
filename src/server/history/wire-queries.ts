import type { Connection } from "../../core/pipeline/connections/connection.ts";
import { encodeHistoryReply, HistoryAction, HistoryRequest } from "../../protocol/history-wire.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import type { HistoryContext } from "./history-context.ts";
import type { QueryPages } from "./query-pages.ts";

/** A client that never closes its queries must not fill the memory. */
const OPEN_QUERIES_MAX = 10_000;

type OpenQuery = (connection: Connection, json: string) => QueryPages;

/** Serves history requests on client connections. */
export class WireQueries {
  readonly #context: HistoryContext;
  readonly #open: OpenQuery;
  /** The queries of each connection, by the client's id for them. */
  readonly #queries = new WeakMap<Connection, Map<number, QueryPages>>();
  readonly #busy = new Set<QueryPages>();

  constructor(context: HistoryContext, open: OpenQuery) {
    this.#context = context;
    this.#open = open;
  }

  /** Serves one request. Rejects if it breaks the protocol. */
  async serve(connectionId: number, body: Uint8Array): Promise<void> {
    const connection = this.#context.machine().connections.get(connectionId);
    if (connection === undefined) return;
    const { id, action, query } = HistoryRequest.read(new JuteReader(body));
    const queries = this.#queries.get(connection) ?? new Map<number, QueryPages>();
    this.#queries.set(connection, queries);
    if (action === HistoryAction.close) {
      queries.get(id)?.close();
      queries.delete(id);
      return;
    }
    if (action === HistoryAction.open) {
      if (queries.has(id)) throw new Error(`the query ${id} is already open`);
      if (queries.size >= OPEN_QUERIES_MAX) throw new Error(`it has ${OPEN_QUERIES_MAX} open queries`);
      queries.set(id, this.#open(connection, query ?? ""));
    } else if (action !== HistoryAction.next) throw new Error(`the action ${action} is unknown`);
    // After a reconnect, a client may request the next page of a query that this connection does not have.
    const pages = queries.get(id);
    const page = pages === undefined ? null : await this.#next(pages);
    this.#context.gateway.get(connectionId)?.send(encodeHistoryReply({ id, page }));
  }

  #next(pages: QueryPages): Promise<Uint8Array | null> {
    if (this.#busy.has(pages)) throw new Error("the previous request has not been answered yet");
    this.#busy.add(pages);
    return pages.next().finally(() => this.#busy.delete(pages));
  }
}
