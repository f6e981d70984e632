// The dashboard's pages use this file too, so it must not depend on Node.js.

import type { SchemaFinding } from "../../base/schema-finding.ts";
import { schemaPathOf } from "./schema-path.ts";

export type { SchemaFinding };

/** A pattern can take exponential time, so every check of one value ends after this long. */
export const CHECK_MS_MAX = 5000;

/**
 * Checks a schema, and the value if there is one. Commands and pages bring their own, which loads the validator and
 * enforces {@link CHECK_MS_MAX}. No server has one.
 */
export type SchemaValidator = (
  schema: Uint8Array,
  value: Uint8Array | undefined,
) => Promise<SchemaFinding | undefined>;

/** A finding about the value at `path`, as a sentence without its full stop. */
export function findingText(path: string, finding: SchemaFinding): string {
  const schema = schemaPathOf(path);
  if (finding.kind === "timeout")
    return `The check of ${path} against ${schema} was ended after ${CHECK_MS_MAX / 1000} s. Simplify the schema's patterns, or its uniqueItems`;
  return finding.kind === "violation"
    ? `${path} does not match ${schema}: ${finding.reason}`
    : `${schema} is not a usable JSON Schema: ${finding.reason}`;
}
