import { ErrorCode } from "../../protocol/error-code.ts";
import type { FeedEndedError, FeedPage } from "../../protocol/feed.ts";
import { encodeFeedRequest, FEED_XID, type FeedRequest, readFeedReply } from "../../protocol/feed-wire.ts";
import { FrameReader } from "../../protocol/frame.ts";
import {
  encodeHistoryRequest,
  HISTORY_XID,
  HistoryAction,
  HistoryReply,
  type HistoryRequest,
} from "../../protocol/history-wire.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import type { CallOptions } from "../call-options.ts";
import type { ClientLink, ClientLinkHandler, ClientPorts } from "../client-ports.ts";
import type { ServerAddress } from "../connect-string.ts";
import { ConnectionError } from "../errors.ts";
import type { ClientState, Session } from "../types.ts";
import { FeedError } from "./feed-error.ts";

/** Room for the events that come before the largest one of a page. */
const PAGE_BYTES = 512 * 1024;

/** The outcome of a request. `lost` means that there will be no reply. */
export type FeedOutcome = FeedPage | FeedEndedError | FeedError | ConnectionError | "lost";

/** A page of a history result, null if there is none, or the reason why there is no reply. */
type HistoryOutcome = Uint8Array | null | ConnectionError | "lost" | "unimplemented";

/** What the connection needs from the ordinary client that keeps it open. */
export interface FeedClient {
  readonly state: ClientState;
  readonly server: string | undefined;
  readonly session?: Session | undefined;
  when(state: ClientState, options: CallOptions): Promise<ClientState>;
  addAuth(scheme: string, auth: Uint8Array | null, options: CallOptions): Promise<void>;
  updateServerList(servers: readonly ServerAddress[]): void;
  close(): Promise<void>;
}

/**
 * The connection that all feeds and history queries of a client share. It has a session of its own, because Apache
 * ZooKeeper closes a connection on which it gets an unknown request, and that must not fail the application's other
 * calls. An ordinary client keeps it connected and logged in. Our frames are added to that client's link, and taken
 * out of it.
 */
export class FeedConnection {
  readonly client: FeedClient;
  readonly #frameBytesMax: number;
  readonly #waiting = new Map<number, (outcome: FeedOutcome) => void>();
  /** The history queries that are open on the current link, each with the callback of its latest request. */
  readonly #queries = new Map<number, (outcome: HistoryOutcome) => void>();
  #current: { readonly link: ClientLink; readonly handler: ClientLinkHandler } | undefined;

  constructor(ports: ClientPorts, replyBytesMax: number, createClient: (ports: ClientPorts) => FeedClient) {
    this.#frameBytesMax = replyBytesMax + PAGE_BYTES;
    this.client = createClient({
      ...ports,
      login: ports.newLogin?.(),
      preventsMoves: true,
      dial: (server, handler) => this.#tap((tapped) => ports.dial(server, tapped), handler),
    });
  }

  /** Waits for a connection and requests a page. Rejects if `signal` is aborted first, or if the login fails. */
  async sendRequest(request: FeedRequest, signal: AbortSignal): Promise<FeedOutcome> {
    await this.client.when("connected", { signal });
    if (signal.aborted || !this.#send(encodeFeedRequest(request))) return "lost";
    return new Promise((resolve) => this.#waiting.set(request.feed, resolve));
  }

  /** Like {@link sendRequest}, for a page of a history result. */
  async requestHistory(request: HistoryRequest, signal: AbortSignal): Promise<HistoryOutcome> {
    await this.client.when("connected", { signal });
    if (signal.aborted || !this.#send(encodeHistoryRequest(request))) return "lost";
    return new Promise((resolve) => this.#queries.set(request.id, resolve));
  }

  /** Closes one feed or history query. */
  forget(id: number): void {
    this.#settle(id, "lost");
    this.#queries.get(id)?.("lost");
    this.#send(
      this.#queries.delete(id)
        ? encodeHistoryRequest({ id, action: HistoryAction.close, query: null })
        : encodeFeedRequest({ feed: id, isClosing: true, path: "", isRecursive: false, from: "" }),
    );
  }

  /** Leaves the current server. The client then connects to the next one. */
  moveOn(message: string): void {
    const current = this.#current;
    this.#lost();
    current?.link.close();
    current?.handler.closed({ kind: "lost", message });
  }

  #send(frame: Uint8Array): boolean {
    if (this.client.state !== "connected" || this.#current === undefined) return false;
    this.#current.link.write(frame);
    return true;
  }

  #tap(dial: (handler: ClientLinkHandler) => ClientLink, handler: ClientLinkHandler): ClientLink {
    const frames = new FrameReader(this.#frameBytesMax);
    const ended = (): void => {
      if (this.#current?.link === link) this.#lost();
    };
    const link = dial({
      resolved: (servers) => handler.resolved?.(servers),
      opened: () => handler.opened(),
      received: (bytes) => this.#received(frames, bytes, handler),
      closed(failure) {
        ended();
        handler.closed(failure);
      },
    });
    this.#current = { link, handler };
    return {
      write: (bytes) => link.write(bytes),
      close() {
        ended();
        link.close();
      },
    };
  }

  #received(frames: FrameReader, bytes: Uint8Array, handler: ClientLinkHandler): void {
    const others = new JuteWriter();
    try {
      frames.push(bytes);
      for (let frame = frames.next(); frame !== undefined; frame = frames.next())
        if (!this.#take(frame)) others.writeBuffer(frame);
    } catch (cause) {
      const message = `a reply of the change feed is malformed or over replyBytesMax: ${(cause as Error).message}`;
      const error = new ConnectionError("protocol", message, { server: this.client.server, cause });
      this.#settleAll(error);
      this.#endQueries(error);
      this.moveOn(message);
      return;
    }
    if (others.length > 0) handler.received(others.bytes());
  }

  /** Handles a frame of the feed or of history. Returns false for one that the client must get. */
  #take(frame: Uint8Array): boolean {
    const reader = new JuteReader(frame, this.#frameBytesMax);
    const xid = reader.readInt();
    if (xid !== FEED_XID && xid !== HISTORY_XID) return false;
    reader.readZxid();
    const err = reader.readInt();
    if (xid === HISTORY_XID) return this.#takeHistory(err, reader);
    if (err === ErrorCode.UNIMPLEMENTED) {
      const message = `${this.client.server} has no change feed, so it is Apache ZooKeeper. Use watch() there.`;
      this.#settleAll(new FeedError("UNIMPLEMENTED", message));
      return true;
    }
    if (err !== ErrorCode.OK) return false;
    const { feed, outcome } = readFeedReply(reader);
    this.#settle(feed, outcome);
    return true;
  }

  #takeHistory(err: number, reader: JuteReader): boolean {
    if (err === ErrorCode.UNIMPLEMENTED) {
      this.#endQueries("unimplemented");
      return true;
    }
    if (err !== ErrorCode.OK) return false;
    const { id, page } = HistoryReply.read(reader);
    this.#queries.get(id)?.(page && new Uint8Array(page));
    return true;
  }

  #endQueries(outcome: HistoryOutcome): void {
    for (const resolve of this.#queries.values()) resolve(outcome);
    this.#queries.clear();
  }

  #lost(): void {
    this.#current = undefined;
    this.#settleAll("lost");
    this.#endQueries("lost");
  }

  #settleAll(outcome: FeedOutcome): void {
    for (const feed of this.#waiting.keys()) this.#settle(feed, outcome);
  }

  #settle(feed: number, outcome: FeedOutcome): void {
    this.#waiting.get(feed)?.(outcome);
    this.#waiting.delete(feed);
  }
}
