import { MisuseError } from "../misuse-error.ts";

/**
 * Rejects arguments after a call's options, where other libraries take a mode, a version or a callback. Callers pass
 * their `arguments`, because a rest parameter would become a part of their type.
 * @param count the number of the call's parameters
 * @throws MisuseError unless all further arguments are null or undefined
 */
export function checkNoSurplus(call: string, given: ArrayLike<unknown>, count: number): void {
  if (given.length <= count) return;
  const surplus = Array.from(given).filter(
    (value, at) => at >= count && value !== undefined && value !== null,
  );
  if (surplus.length === 0) return;
  const advice = surplus.some((value) => typeof value === "function")
    ? "it takes no callback there"
    : "pass all options in one object";
  throw new MisuseError(`${call} takes no arguments after its options: ${advice}`);
}

/** Like {@link checkNoSurplus}, for a call that returns a promise without being `async`. Undefined means no surplus. */
export function rejectSurplus(
  call: string,
  given: ArrayLike<unknown>,
  count: number,
): Promise<never> | undefined {
  try {
    checkNoSurplus(call, given, count);
    return undefined;
  } catch (error) {
    return Promise.reject(error);
  }
}
