import type { ChangeEvent, FeedScope } from "../../protocol/feed.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { withoutChroot } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import type { Client } from "../client.ts";
import { ClosedError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import type { ClientMachine } from "../machine/client-machine.ts";
import type { FeedConnection } from "./feed-connection.ts";
import { feedPages } from "./feed-pages.ts";

const FOR_EVER = { deadlineMs: Number.POSITIVE_INFINITY };

/** The change feeds of one client. Their connection exists only while one of them is being read. */
export class ClientFeeds {
  readonly #machine: ClientMachine;
  readonly #dispatcher: CallDispatcher;
  readonly #connect: () => FeedConnection;
  /** Each function adds credentials that a server has accepted from the client. */
  readonly #credentials = new Map<string, (client: Client) => void>();
  /** Each function ends a feed that is being read. */
  readonly #running = new Set<() => void>();
  #connection: FeedConnection | undefined;
  #closing: Promise<void> | undefined;
  #lastFeed = 0;

  constructor(machine: ClientMachine, dispatcher: CallDispatcher, connect: () => FeedConnection) {
    this.#machine = machine;
    this.#dispatcher = dispatcher;
    this.#connect = connect;
  }

  /** The client that keeps the feeds' connection, if there is one. */
  get client(): Client | undefined {
    return this.#connection?.client;
  }

  /** Gives the feeds an identity that the client has gained. */
  authenticated(scheme: string, auth: Uint8Array | null): void {
    const add = (client: Client): void => void client.addAuth(scheme, auth, FOR_EVER).catch(() => {});
    this.#credentials.set(`${scheme} ${auth}`, add);
    if (this.client !== undefined) add(this.client);
  }

  /** Begins a feed. "now" is fixed by this call, although the feed connects only when it is first read. */
  follow(
    scope: FeedScope,
    from: string,
    signal: AbortSignal | undefined,
  ): AsyncIterableIterator<ChangeEvent> {
    const stop = new AbortController();
    // A feed with a given start waits for the sync too, because by then all earlier credentials are accepted.
    const start = this.#sync(stop.signal).then((zxid) => (from === "now" && zxid > 0 ? String(zxid) : from));
    const events = this.#events(scope, start, stop, signal);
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

  /** Resolves with a zxid that lies before every later write of this client, or with 0 if none is known. */
  async #sync(signal: AbortSignal): Promise<Zxid> {
    const seen = this.#machine.lastZxid;
    const call = new Call(OpCode.sync, "/");
    return this.#dispatcher.submit(call, { ...FOR_EVER, signal }).then(
      () => call.zxid,
      () => seen,
    );
  }

  async *#events(
    scope: FeedScope,
    start: Promise<string>,
    stop: AbortController,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<ChangeEvent, void, undefined> {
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
      const request = { ...scope, feed, isClosing: false, from: await start };
      stop.signal.throwIfAborted();
      for await (const { events } of feedPages(
        this.#connected(),
        request,
        () => this.#machine.servers.length,
        stop.signal,
      )) {
        for (const event of events) {
          stop.signal.throwIfAborted();
          yield { ...event, path: withoutChroot(event.path, this.#dispatcher.chroot) };
        }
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
    this.#closing = this.#connection.client.close();
    this.#connection = undefined;
  }
}
