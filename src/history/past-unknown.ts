/** The files cannot tell what happened at the moment that was asked for. The message says why. */
export class PastUnknown extends Error {
  override readonly name = "PastUnknown";
}

/** A question about the past is malformed. The message says what to write instead. */
export class BadQuestion extends Error {
  override readonly name = "BadQuestion";
}
