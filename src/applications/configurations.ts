import { clientStore } from "../actions/schemas/client-store.ts";
import { findingText, type SchemaValidator } from "../actions/schemas/schema-finding.ts";
import { schemaPathOf } from "../actions/schemas/schema-path.ts";
import { inParallel } from "../base/concurrency.ts";
import type { Client } from "../client/index.ts";

/** A znode that has a JSON Schema. */
export interface Configuration {
  readonly path: string;
  /** False if only the schema has been stored so far. */
  readonly hasValue: boolean;
  /** Why the value does not match, or cannot be checked. */
  readonly problem: string | null;
}

/** Each of them may hold two megabytes while it waits for its check. */
const IN_FLIGHT = 16;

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
  const check = async (path: string): Promise<Configuration | []> => {
    signal.throwIfAborted();
    const schemaPath = schemaPathOf(path);
    const [schema = "missing"] = schemaPath === undefined ? [] : await store.read([schemaPath]);
    if (typeof schema === "string" || schema.length === 0) return [];
    const [stored = "missing"] = await store.read([path]);
    if (stored === "unreadable") return [];
    const value = stored === "missing" || stored.length === 0 ? undefined : stored;
    const finding = await validate(schema, value);
    return { path, hasValue: value !== undefined, problem: finding ? findingText(path, finding) : null };
  };
  return (await inParallel([...paths].sort(), check, IN_FLIGHT)).flat();
}
