import { decodeOffer, OFFER_PATH_PREFIX } from "../../protocol/bulk-discovery.ts";
import { isCode } from "../../protocol/is-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import { type CallOptions, callOptionsOf } from "../call-options.ts";
import { KeeperError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import type { GetResult } from "../types.ts";

/** Stands for the reply of a call that was not executed, because the server does not offer its operation. */
export const NOT_OFFERED: unique symbol = Symbol("not offered");

/** What a client and its views have learnt of the server's offer. */
export interface OfferCache {
  known?: { readonly link: number; readonly opcodes: ReadonlySet<number> };
  prefetchedLink?: number;
}

/**
 * Sends bulk operations only on a connection whose server has offered them. Apache would close the connection, and the
 * next server may be of another kind, so each connection is queried again and such a call never waits for a connection.
 */
export class ServerOffer {
  readonly #dispatcher: CallDispatcher;
  readonly #sendingLink: () => number | undefined;
  readonly #path: string;
  readonly #cache: OfferCache;

  /** @param sendingLink identifies the connection on which a call would be sent at once, if there is one */
  constructor(
    dispatcher: CallDispatcher,
    sendingLink: () => number | undefined,
    replyBytesMax: number,
    cache: OfferCache = {},
  ) {
    this.#cache = cache;
    this.#dispatcher = dispatcher;
    this.#sendingLink = sendingLink;
    this.#path = OFFER_PATH_PREFIX + replyBytesMax;
  }

  /** Whether the server is known to offer the operation. If so, a call that is submitted in this turn reaches it. */
  has(opcode: number): boolean {
    return this.#current?.has(opcode) === true;
  }

  /** Starts to query the server if that has not happened on this connection. */
  prefetch(options: CallOptions = {}): void {
    const link = this.#sendingLink();
    if (link === undefined || link === this.#cache.prefetchedLink || this.#current !== undefined) return;
    this.#cache.prefetchedLink = link;
    // After a failure the ordinary operations are used.
    this.#query(options).catch(() => {});
  }

  /** Like {@link has}, but queries the server if necessary. */
  async offers(opcode: number, options: CallOptions): Promise<boolean> {
    while (this.#current === undefined) await this.#query(options);
    return this.has(opcode);
  }

  /** Submits the call if the server offers `opcode`. */
  submit<T>(call: Call, options: CallOptions, opcode = call.op): Promise<T | typeof NOT_OFFERED> {
    const { retries } = this.#dispatcher;
    if (!retries.applies(options)) return this.#submitOnce(call, options, opcode);
    // The next attempt may reach another kind of server, so it begins with the offer again.
    return retries.run(call.isWrite ? "write" : "read", options, async (limits) => {
      const copy = new Call(call.op, call.path, call);
      const result = await this.#submitOnce<T>(copy, limits, opcode);
      call.zxid = copy.zxid;
      return result;
    });
  }

  async #submitOnce<T>(call: Call, options: CallOptions, opcode: number): Promise<T | typeof NOT_OFFERED> {
    while (this.#current === undefined) await this.#query(options);
    if (!this.has(opcode)) return NOT_OFFERED;
    const known = this.#cache.known!;
    try {
      return await this.#dispatcher.submit<T>(call, options);
    } catch (error) {
      if (!isCode(error, "UNIMPLEMENTED")) throw error;
      // The server now follows a leader that does not know the operation.
      if (this.#cache.known === known)
        this.#cache.known = {
          ...known,
          opcodes: new Set([...known.opcodes].filter((other) => other !== opcode)),
        };
      return NOT_OFFERED;
    }
  }

  get #current(): ReadonlySet<number> | undefined {
    const known = this.#cache.known;
    return known !== undefined && known.link === this.#sendingLink() ? known.opcodes : undefined;
  }

  /** A query that had to wait for a connection is not recorded, because it is unknown which one carried it. */
  async #query(options: CallOptions): Promise<void> {
    const link = this.#sendingLink();
    let data: Uint8Array | null = null;
    try {
      const call = new Call(OpCode.getData, this.#path);
      ({ data } = await this.#dispatcher.submit<GetResult>(call, callOptionsOf(options)));
    } catch (error) {
      if (!(error instanceof KeeperError) || error.retryable) throw error;
    }
    if (link !== undefined) this.#cache.known = { link, opcodes: decodeOffer(data) };
  }
}
