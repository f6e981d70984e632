import type { ChangeEvent, FeedScope } from "../../protocol/feed.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { withoutChroot } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import { ClosedError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import type { ClientMachine } from "../machine/client-machine.ts";
import type { FeedClient, FeedConnection } from "./feed-connection.ts";
import { feedPages } from "./feed-pages.ts";
import { HistoryPages } from "./history-pages.ts";

const FOR_EVER = { deadlineMs: Number.POSITIVE_INFINITY };

/** Reads a feed or a query. `synced` is a zxid that precedes every later write of the client, or 0 if none is known. */
type Source<T> = (
  connection: FeedConnection,
  id: number,
  synced: Zxid,
  signal: AbortSignal,
) => AsyncIterable<T>;

/** The change feeds and history queries of one client. Their connection exists only while one of them is being read. */
export class ClientFeeds {
  readonly #machine: ClientMachine;
  readonly #dispatcher: CallDispatcher;
  readonly #connect: () => FeedConnection;
  /** Each function adds credentials that a server has accepted from the client. */
  readonly #credentials = new Map<string, (client: FeedClient) => void>();
  /** Each function ends a feed that is being read. */
  readonly #running = new Set<() => void>();
  readonly #history = new HistoryPages(() => this.#machine.servers.length);
  #connection: FeedConnection | undefined;
  #closing: Promise<void> | undefined;
  #lastFeed = 0;

  constructor(machine: ClientMachine, dispatcher: CallDispatcher, connect: () => FeedConnection) {
    this.#machine = machine;
    this.#dispatcher = dispatcher;
    this.#connect = connect;
  }

  /** The client that keeps the feeds' connection, if there is one. */
  get client(): FeedClient | undefined {
    return this.#connection?.client;
  }

  /** Adds credentials that the client has gained to the feeds' connection. */
  authenticated(scheme: string, auth: Uint8Array | null): void {
    const add = (client: FeedClient): void => void client.addAuth(scheme, auth, FOR_EVER).catch(() => {});
    this.#credentials.set(`${scheme} ${auth}`, add);
    if (this.client !== undefined) add(this.client);
  }

  /** Begins a feed. "now" is fixed by this call, although the feed connects only when it is first read. */
  follow(
    scope: FeedScope,
    chroot: string,
    from: string,
    signal: AbortSignal | undefined,
  ): AsyncIterableIterator<ChangeEvent> {
    const machine = this.#machine;
    return this.#open(signal, async function* (connection, feed, synced, stopped) {
      const request = {
        ...scope,
        feed,
        isClosing: false,
        from: from === "now" && synced > 0 ? String(synced) : from,
      };
      for await (const { events } of feedPages(connection, request, () => machine.servers.length, stopped)) {
        for (const event of events) yield { ...event, path: withoutChroot(event.path, chroot) };
      }
    });
  }

  /** Begins a history query, given as JSON, and yields the pages of its result. */
  queryHistory(query: string, signal: AbortSignal | undefined): AsyncIterableIterator<Uint8Array> {
    return this.#open(signal, (connection, id, _synced, stopped) =>
      this.#history.read(connection, id, query, stopped),
    );
  }

  #open<T>(signal: AbortSignal | undefined, source: Source<T>): AsyncIterableIterator<T> {
    const stop = new AbortController();
    // A feed with a given start waits for the sync too, because by then all earlier credentials are accepted.
    const events = this.#events(source, this.#sync(stop.signal), stop, signal);
    return {
      [Symbol.asyncIterator]() {
        return this;
      },
      next: () => events.next(),
      return() {
        // A generator alone would first wait for the next event.
        stop.abort();
        return events.return();
      },
    };
  }

  /** Ends all feeds. The promise, if there is one, resolves when their session is closed. */
  endAll(): Promise<void> | undefined {
    for (const end of this.#running) end();
    return this.#closing;
  }

  /** Resolves with a zxid that precedes every later write of this client, or with 0 if none is known. */
  async #sync(signal: AbortSignal): Promise<Zxid> {
    const seen = this.#machine.lastZxid;
    const call = new Call(OpCode.sync, "/");
    return this.#dispatcher.submit(call, { ...FOR_EVER, signal }).then(
      () => call.zxid,
      () => seen,
    );
  }

  async *#events<T>(
    source: Source<T>,
    sync: Promise<Zxid>,
    stop: AbortController,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<T, void, undefined> {
    const feed = ++this.#lastFeed;
    const end = (): void => {
      stop.abort();
      signal?.removeEventListener("abort", end);
      if (this.#running.delete(end)) this.#release(feed);
    };
    this.#running.add(end);
    signal?.addEventListener("abort", end);
    stop.signal.addEventListener("abort", end);
    if (signal?.aborted === true || this.#machine.endError !== undefined) end();
    try {
      const synced = await sync;
      stop.signal.throwIfAborted();
      for await (const item of source(this.#connected(), feed, synced, stop.signal)) {
        stop.signal.throwIfAborted();
        yield item;
      }
    } catch (error) {
      if (!stop.signal.aborted) throw error;
    } finally {
      end();
    }
    const { endError } = this.#machine;
    if (endError !== undefined && !(endError instanceof ClosedError)) throw endError;
  }

  #connected(): FeedConnection {
    if (this.#connection !== undefined) return this.#connection;
    this.#connection = this.#connect();
    for (const add of this.#credentials.values()) add(this.#connection.client);
    return this.#connection;
  }

  #release(feed: number): void {
    if (this.#connection === undefined) return;
    this.#connection.forget(feed);
    if (this.#running.size > 0) return;
    this.#closing = Promise.all([this.#closing, this.#connection.client.close()]).then(() => {});
    this.#connection = undefined;
  }
}
