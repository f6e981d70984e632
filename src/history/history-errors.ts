import { HistoryError } from "../protocol/history.ts";

/** The files cannot show what happened at the requested point in time. The message says why. */
export class HistoryUnavailableError extends HistoryError {
  override readonly name = "HistoryUnavailableError";

  constructor(message: string) {
    super("PASTUNKNOWN", message);
  }
}

/** A history query is malformed. The message says what to write instead. */
export class InvalidQueryError extends HistoryError {
  override readonly name = "InvalidQueryError";

  constructor(message: string) {
    super("BADARGUMENTS", message);
  }
}
