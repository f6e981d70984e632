import { HistoryError } from "../protocol/history.ts";

/** The files cannot tell what happened at the moment that was asked for. The message says why. */
export class PastUnknown extends HistoryError {
  override readonly name = "PastUnknown";

  constructor(message: string) {
    super("PASTUNKNOWN", message);
  }
}

/** A question about the past is malformed. The message says what to write instead. */
export class BadQuestion extends HistoryError {
  override readonly name = "BadQuestion";

  constructor(message: string) {
    super("BADARGUMENTS", message);
  }
}
