import type { AdminView, ListingCaller } from "../admin-view.ts";

/** Pieces of a response, in order; newlines are part of them. Long responses come from a generator, piece by piece. */
export type WordResponse = Iterable<string>;

/** One four-letter word. */
export interface FourLetterWord {
  /**
   * The response while the server is not serving. `line` is the usual message with a newline, and `bare` is the same
   * without one (only `hash`). `responds` means that the word still works.
   */
  readonly whileNotServing: "line" | "bare" | "responds";
  /** Bytes that belong to the word and follow it (only `stmk`: 8). */
  readonly argumentBytes?: number;
  /** Lines that follow the response, whether the server is serving or not. */
  appendix?(view: AdminView): WordResponse;
  /** Builds the response. `argument` has exactly {@link argumentBytes} bytes. */
  respond(view: AdminView, argument: Uint8Array, caller: ListingCaller): WordResponse | Promise<WordResponse>;
}
