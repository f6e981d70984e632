import { Buffer } from "node:buffer";
import { jsonLinePieces } from "../../base/json-line-pieces.ts";
import type { Connection } from "../../core/pipeline/connections/connection.ts";
import type { HistoryContext } from "./history-context.ts";

const PAGE_BYTES = 128 * 1024;
/** A result is dropped if its next page is not requested within this time. */
const IDLE_MS_MAX = 60_000;
const CHECK_MS = 500;

/** Cuts the result of a query into pages of JSON lines. It computes a page only when the client requests it. */
export class QueryPages {
  readonly #context: HistoryContext;
  readonly #connection: Connection;
  #lines: AsyncGenerator<object, void> | undefined;
  /** The line with which an aborted query has ended. */
  #lastLine: Promise<IteratorResult<object, void>> | undefined;
  /** What has not been encoded of the current line. */
  #pieces: Iterator<string, void> | undefined;
  #unsent = Buffer.alloc(0);
  #stopWatching = (): void => {};

  constructor(context: HistoryContext, connection: Connection, lines: AsyncGenerator<object, void>) {
    this.#context = context;
    this.#connection = connection;
    this.#lines = lines;
  }

  /** Whether the result has ended, or has been dropped. */
  get isClosed(): boolean {
    return this.#lines === undefined;
  }

  /** Resolves with null after the last page, or if the rest was dropped. */
  async next(): Promise<Uint8Array | null> {
    this.#stopWatching();
    const machine = this.#context.machine();
    let text = "";
    while (this.#lines !== undefined && this.#unsent.length + text.length < PAGE_BYTES) {
      const piece = this.#pieces?.next();
      if (piece?.done === false) {
        text += piece.value;
        continue;
      }
      const line = this.#lastLine ?? this.#lines.next();
      this.#lastLine = undefined;
      const { value, done } = await line;
      // ACLs are checked against the current tree, and a member has none during an election.
      if (this.#context.machine() !== machine) {
        this.close();
        throw new Error("this server changed its role while it computed the result");
      }
      if (done) this.#lines = undefined;
      else this.#pieces = jsonLinePieces(value);
    }
    const bytes = text === "" ? this.#unsent : Buffer.concat([this.#unsent, Buffer.from(text)]);
    this.#unsent = bytes.subarray(PAGE_BYTES);
    this.#watchClient(0);
    return bytes.length === 0 ? null : bytes.subarray(0, PAGE_BYTES);
  }

  /** Throws an error into the query, so that it frees its memory even while the client requests no page. */
  abort(error: Error): void {
    // It rejects only if the query has already yielded its last line.
    this.#lastLine ??= this.#lines?.throw(error).catch(() => ({ done: true, value: undefined }));
  }

  close(): void {
    this.#stopWatching();
    this.#lines?.return().catch(() => undefined);
    this.#lines = undefined;
    this.#pieces = undefined;
    this.#unsent = Buffer.alloc(0);
  }

  /** An unfinished result holds memory and files, so it must not outlive its reader. */
  #watchClient(idleMs: number): void {
    const { hold, view, ports } = this.#context;
    if (this.#lines === undefined && this.#unsent.length === 0) return;
    const isAvailable = view.isServing() || hold?.isHolding === true;
    if (idleMs >= IDLE_MS_MAX || this.#connection.phase !== "open" || !isAvailable) this.close();
    else this.#stopWatching = ports.timer.after(CHECK_MS, () => this.#watchClient(idleMs + CHECK_MS));
  }
}
