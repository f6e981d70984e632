const STAT_FIELDS = [
  "czxid",
  "mzxid",
  "ctime",
  "mtime",
  "version",
  "cversion",
  "aversion",
  "ephemeralOwner",
  "dataLength",
  "numChildren",
  "pzxid",
];
const JOB_FIELDS = ["id", "attempt", "fencingToken"];

/**
 * Returns the options that an object stands for. A Stat stands for its version, or for its `aversion` if the call takes
 * that. A hold, a job and an AbortController stand for their signal. Any other object is returned as it is.
 */
export function optionsIn(value: object, takesAversion: boolean): object {
  if ("czxid" in value && "aversion" in value)
    return without(value, STAT_FIELDS, takesAversion ? "aversion" : "version");
  if (!("signal" in value)) return value;
  // A job is a plain object, so a copy of it may have further options.
  if ("fencingToken" in value && "attempt" in value) return without(value, JOB_FIELDS, "signal");
  const isHold = "isHeld" in value || "fencingToken" in value;
  const hasOwnClass = Object.getPrototypeOf(value) !== Object.prototype;
  return hasOwnClass && (isHold || "abort" in value) ? { signal: value.signal } : value;
}

function without(value: object, fields: readonly string[], kept: string): object {
  const others = Object.entries(value).filter(([name]) => !fields.includes(name));
  return { ...Object.fromEntries(others), [kept]: Reflect.get(value, kept) };
}
