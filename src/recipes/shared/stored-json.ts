import type { Schema } from "../../base/arguments/index.ts";
import { textOf } from "./znode-path.ts";

/** Parses JSON that a recipe has stored. Returns undefined if the data is anything else. */
export function parseStored<T>(schema: Schema<T>, data: Uint8Array | null | undefined): T | undefined {
  try {
    const value: unknown = JSON.parse(textOf(data ?? null));
    return value !== null && schema.issueOf(value) === undefined ? (value as T) : undefined;
  } catch {
    return undefined;
  }
}
