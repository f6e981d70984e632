/**
 * Returns the location from which `called` was called, such as `LogWorker@123`. The name is the class, or else the
 * function, or else `server`. The number is the line in the file being run, which is normally the bundle.
 */
export function callerOf(called: (...args: never[]) => unknown): string {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: NodeJS.CallSite } = {};
  // Capture only one stack frame, and have V8 return it as a CallSite object instead of text.
  Error.stackTraceLimit = 1;
  Error.prepareStackTrace = (_, calls) => calls[0];
  Error.captureStackTrace(trace, called);
  const caller = trace.stack;
  Error.prepareStackTrace = prepareStackTrace;
  Error.stackTraceLimit = stackTraceLimit;
  return caller === undefined ? "server@0" : `${nameOf(caller)}@${caller.getLineNumber() ?? 0}`;
}

function nameOf(caller: NodeJS.CallSite): string {
  const type = caller.getTypeName();
  // The bundler prefixes some class names with an underscore.
  if (type !== null && type !== "Object" && type !== "Function") return type.replace(/^_/, "");
  // Do not fall back to the file name: it contains a content hash, so operators could not filter by it.
  return caller.getFunctionName() ?? "server";
}
