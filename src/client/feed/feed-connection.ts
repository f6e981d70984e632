import { ErrorCode } from "../../protocol/error-code.ts";
import type { FeedEndedError, FeedPage } from "../../protocol/feed.ts";
import { encodeFeedRequest, FEED_XID, type FeedRequest, readFeedReply } from "../../protocol/feed-wire.ts";
import { FrameReader } from "../../protocol/frame.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import type { Client } from "../client.ts";
import type { ClientLink, ClientLinkHandler, ClientPorts } from "../client-ports.ts";
import { ConnectionError } from "../errors.ts";
import { FeedError } from "./feed-error.ts";

/** Room for the events that come before the largest one of a page. */
const PAGE_BYTES = 512 * 1024;

/** What comes back for a request. `lost` means that there will be no reply. */
export type FeedAnswer = FeedPage | FeedEndedError | FeedError | ConnectionError | "lost";

/**
 * The connection that all feeds of a client share. It has a session of its own, because Apache ZooKeeper closes a
 * connection on which it gets an unknown request, and that must not fail the application's other calls. An ordinary
 * client keeps it connected and logged in. The feed's frames are added to that client's link, and taken out of it.
 */
export class FeedConnection {
  readonly client: Client;
  readonly #frameBytesMax: number;
  readonly #waiting = new Map<number, (answer: FeedAnswer) => void>();
  #current: { readonly link: ClientLink; readonly handler: ClientLinkHandler } | undefined;

  constructor(ports: ClientPorts, replyBytesMax: number, createClient: (ports: ClientPorts) => Client) {
    this.#frameBytesMax = replyBytesMax + PAGE_BYTES;
    this.client = createClient({
      ...ports,
      login: ports.newLogin?.(),
      dial: (server, handler) => this.#tap((tapped) => ports.dial(server, tapped), handler),
    });
  }

  /** Waits for a connection and asks for a page. Rejects if `signal` is aborted first, or if the login fails. */
  async ask(request: FeedRequest, signal: AbortSignal): Promise<FeedAnswer> {
    await this.client.when("connected", { signal });
    if (signal.aborted || !this.#send(request)) return "lost";
    return new Promise((resolve) => this.#waiting.set(request.feed, resolve));
  }

  /** Closes one feed. */
  forget(feed: number): void {
    this.#answer(feed, "lost");
    this.#send({ feed, isClosing: true, path: "", isRecursive: false, from: "" });
  }

  /** Leaves the current server. The client then connects to the next one. */
  moveOn(message: string): void {
    const current = this.#current;
    this.#lost();
    current?.link.close();
    current?.handler.closed({ kind: "lost", message });
  }

  #send(request: FeedRequest): boolean {
    if (this.client.state !== "connected" || this.#current === undefined) return false;
    this.#current.link.write(encodeFeedRequest(request));
    return true;
  }

  #tap(dial: (handler: ClientLinkHandler) => ClientLink, handler: ClientLinkHandler): ClientLink {
    const frames = new FrameReader(this.#frameBytesMax);
    const ended = (): void => {
      if (this.#current?.link === link) this.#lost();
    };
    const link = dial({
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
      this.#answerAll(new ConnectionError("protocol", message, { server: this.client.server, cause }));
      this.moveOn(message);
      return;
    }
    if (others.length > 0) handler.received(others.bytes());
  }

  /** Handles a frame of the feed. Returns false for one that the client must get. */
  #take(frame: Uint8Array): boolean {
    const reader = new JuteReader(frame, this.#frameBytesMax);
    if (reader.readInt() !== FEED_XID) return false;
    reader.readZxid();
    const err = reader.readInt();
    if (err === ErrorCode.UNIMPLEMENTED) {
      const message = `${this.client.server} has no change feed, so it is Apache ZooKeeper or an older Menagerie. Use watch() there.`;
      this.#answerAll(new FeedError("UNIMPLEMENTED", message));
      return true;
    }
    if (err !== ErrorCode.OK) return false;
    const { feed, answer } = readFeedReply(reader);
    this.#answer(feed, answer);
    return true;
  }

  #lost(): void {
    this.#current = undefined;
    this.#answerAll("lost");
  }

  #answerAll(answer: FeedAnswer): void {
    for (const feed of this.#waiting.keys()) this.#answer(feed, answer);
  }

  #answer(feed: number, answer: FeedAnswer): void {
    this.#waiting.get(feed)?.(answer);
    this.#waiting.delete(feed);
  }
}
