import { clientStore } from "../actions/schemas/client-store.ts";
import { findingText, type SchemaValidator } from "../actions/schemas/schema-finding.ts";
import { schemaPathOf } from "../actions/schemas/schema-path.ts";
import { batches } from "../base/batches.ts";
import type { Client } from "../client/index.ts";

/** A znode that has a JSON Schema. */
export interface Configuration {
  readonly path: string;
  /** False if only the schema has been stored so far. */
  readonly hasValue: boolean;
  /** Why the value does not match, or cannot be checked. */
  readonly problem: string | null;
}

/** The sizes are not known before the read, but a value and its schema may take two megabytes. */
const BATCH = { count: 16, bytes: Number.POSITIVE_INFINITY, bytesOf: () => 0 };

/**
 * Checks the stored values at those of `paths` that have a schema. It omits what may not be read, which the search
 * reports. No server calls this, because a check can take seconds.
 */
export async function checkConfigurations(
  client: Client,
  paths: Iterable<string>,
  validate: SchemaValidator,
  signal: AbortSignal,
): Promise<Configuration[]> {
  const store = clientStore(client);
  const checked: Configuration[] = [];
  const candidates = [...paths].filter((path) => schemaPathOf(path) !== undefined).sort();
  for (const batch of batches(candidates, BATCH)) {
    signal.throwIfAborted();
    const schemas = await store.read(batch.map((path) => schemaPathOf(path)!));
    const governed = schemas.flatMap((schema, at) =>
      typeof schema === "string" || schema.length === 0 ? [] : [{ path: batch[at]!, schema }],
    );
    const values = governed.length === 0 ? [] : await store.read(governed.map(({ path }) => path));
    for (const [at, { path, schema }] of governed.entries()) {
      signal.throwIfAborted();
      const stored = values[at]!;
      if (stored === "unreadable") continue;
      const value = stored === "missing" || stored.length === 0 ? undefined : stored;
      const finding = await validate(schema, value);
      const problem = finding ? findingText(path, finding) : null;
      checked.push({ path, hasValue: value !== undefined, problem });
    }
  }
  return checked;
}
