import { HistoryError } from "../protocol/history.ts";

/** The files cannot tell what happened at the moment that was asked for. The message says why. */
export class HistoryUnavailableError extends HistoryError {
  override readonly name = "HistoryUnavailableError";

  constructor(message: string) {
    super("PASTUNKNOWN", message);
  }
}

/** A question about the past is malformed. The message says what to write instead. */
export class InvalidQueryError extends HistoryError {
  override readonly name = "InvalidQueryError";

  constructor(message: string) {
    super("BADARGUMENTS", message);
  }
}
