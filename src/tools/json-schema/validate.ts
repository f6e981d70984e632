// The dashboard's pages use this folder too, so it must not depend on Node.js.

import type { SchemaFinding } from "../../base/schema-finding.ts";
import { type Compiled, compile, UnusableSchema } from "./compile.ts";
import { violationOf } from "./violation.ts";

/** Checks a schema, and the value if there is one. The caller must limit its time. */
export function validateNow(schema: Uint8Array, value: Uint8Array | undefined): SchemaFinding | undefined {
  let compiled: Compiled;
  try {
    const parsed = parse(schema);
    if (typeof parsed === "string") throw new UnusableSchema(`it ${parsed}`);
    compiled = compile(parsed.json);
  } catch (error) {
    return unusable(error);
  }
  if (value === undefined) return undefined;
  const parsed = parse(value);
  if (typeof parsed === "string") return { kind: "violation", reason: `the value ${parsed}` };
  try {
    const violation = violationOf(compiled, parsed.json, "the value");
    return violation && { kind: "violation", ...violation };
  } catch (error) {
    if (!isStackOverflow(error)) return unusable(error);
    return { kind: "violation", reason: "the value is nested too deeply to be checked" };
  }
}

/** Returns the fault as a predicate. The decoder drops a byte order mark, as the readers of values do. */
function parse(data: Uint8Array): { readonly json: unknown } | string {
  if (data.length === 0) return "is empty";
  try {
    return { json: JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(data)) };
  } catch (error) {
    if (!(error instanceof SyntaxError)) return "is not UTF-8 text";
    // The rest of the message may quote the data.
    return `is not JSON${/ \(line \d+ column \d+\)$/.exec(error.message)?.[0] ?? ""}`;
  }
}

function unusable(error: unknown): SchemaFinding {
  if (isStackOverflow(error))
    return { kind: "unusable", reason: "it is nested too deeply, or a $ref leads only back to itself" };
  const reason = (error as Error).message.replace(/\.$/, "");
  return { kind: "unusable", reason, field: error instanceof UnusableSchema ? error.field : undefined };
}

/** Firefox has an error class of its own for it. */
function isStackOverflow(error: unknown): boolean {
  return ["RangeError", "InternalError"].includes((error as Error).name);
}
