// The rule for `PATH.schema.json`, for every route that obeys it. The dashboard's pages use this file too, so it must
// not depend on Node.js.

import { parentOf } from "../../protocol/path.ts";
import { ActionError } from "../action-error.ts";
import { findingText, type SchemaFinding, type SchemaValidator } from "./schema-finding.ts";
import { schemaPathOf, valuePathOf } from "./schema-path.ts";
import { readExisting, type SchemaStore } from "./schema-store.ts";

export interface IntendedWrite {
  readonly path: string;
  readonly data: string | Uint8Array | null;
  /** Whether it creates the znode. */
  readonly isNew?: boolean | undefined;
}

/** Everything that one command is going to change. */
export interface IntendedChange {
  readonly writes: readonly IntendedWrite[];
  /** The znodes that it deletes after the writes. A schema among them still applies to the writes. */
  readonly deleted?: readonly string[] | undefined;
}

export interface SchemaChecker {
  readonly store: SchemaStore;
  readonly validate: SchemaValidator;
}

/** A change would store an unusable schema, or leave a value that does not match its schema. */
export class SchemaError extends ActionError {
  override readonly name = "SchemaError";
  /** The keys and indexes that lead to the fault, and the znode that they are in. */
  readonly location: { readonly path: string; readonly field: readonly string[] } | undefined;

  constructor(message: string, location?: SchemaError["location"]) {
    super(message, "BADARGUMENTS");
    this.location = location;
  }
}

/**
 * Checks each value and each schema that a change writes against the other, as that will be after the change. A znode
 * that has no data and gets none counts as missing, so that parents and placeholders can be created.
 * @throws {@link SchemaError}
 */
export async function checkWrites(
  { store, validate }: SchemaChecker,
  { writes, deleted = [] }: IntendedChange,
): Promise<void> {
  const written = new Map(writes.map((write) => [write.path, write]));
  const gone = new Set(deleted);
  const values = new Set(
    writes.flatMap(({ path }) =>
      [schemaPathOf(path) && path, valuePathOf(path)].flatMap((each) => each ?? []),
    ),
  );
  // Nothing is stored below a znode that is yet to be created.
  const isUnknown = (path: string): boolean => !written.has(path) && !written.get(parentOf(path)!)?.isNew;
  const stored = await readExisting(
    store,
    [...values].flatMap((path) => [...(gone.has(path) ? [] : [path]), schemaPathOf(path)!]).filter(isUnknown),
  );
  const dataAfter = async (path: string): Promise<Uint8Array | undefined> => {
    const write = written.get(path);
    const data = write === undefined ? stored.get(path) : bytesOf(write.data);
    if (data === "unreadable") throw new SchemaError(`The check needs ${path}, which you may not read`);
    if (data === undefined || data.length > 0) return data;
    if (write === undefined || write.isNew) return undefined;
    const [before] = await store.read([path]);
    return before === "missing" || before?.length === 0 ? undefined : data;
  };
  for (const path of values) {
    const schemaPath = schemaPathOf(path)!;
    if (stored.get(schemaPath) === "unreadable" && (await hidesAbsence(store, schemaPath))) continue;
    const schema = await dataAfter(schemaPath);
    if (schema === undefined) continue;
    const value = gone.has(path) ? undefined : await dataAfter(path);
    if (value === undefined && !written.has(schemaPath)) continue;
    const finding = await validate(schema, value);
    if (finding !== undefined) throw errorOf(path, finding);
  }
}

/**
 * Whether a read= rule denies the reads beside `path`, even of a znode that does not exist. Such a rule denies the write
 * too, and the server's refusal is clearer than one that names a schema which may not exist.
 */
async function hidesAbsence(store: SchemaStore, path: string): Promise<boolean> {
  return (await store.read([`${path}.absent`]))[0] === "unreadable";
}

function bytesOf(data: IntendedWrite["data"]): Uint8Array {
  return data instanceof Uint8Array ? data : new TextEncoder().encode(data ?? "");
}

function errorOf(path: string, finding: SchemaFinding): SchemaError {
  const field = finding.kind === "timeout" ? undefined : finding.field;
  const faulty = finding.kind === "violation" ? path : schemaPathOf(path)!;
  return new SchemaError(findingText(path, finding), field && { path: faulty, field });
}
