/**
 * Thrown when a condition that must hold for any input is false, which indicates a bug. Invariants are checked in
 * production too, because a server with inconsistent state must stop rather than risk losing or inventing a write.
 */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/**
 * Throws {@link InvariantError} with `message` unless `condition` holds. On hot paths, pass an interpolated message
 * as a function, because building the string would cost more than the check.
 */
export function invariant(condition: unknown, message: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantError(typeof message === "string" ? message : message());
}

/** Marks the default case of an exhaustive `switch`. The call does not compile if a case is missing. */
export function unreachable(value: never, what = "value"): never {
  throw new InvariantError(`unexpected ${what}: ${String(value)}`);
}
