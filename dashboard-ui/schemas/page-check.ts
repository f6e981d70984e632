import { checkWrites, type IntendedWrite, SchemaError } from "../../src/actions/schemas/check-writes.ts";
import type { SchemaStore, StoredData } from "../../src/actions/schemas/schema-store.ts";
import { PATHS_MAX } from "../../src/dashboard/shared/api.ts";
import { CallError, call, childrenOf, failureOf } from "../state/api.ts";
import { fromBase64 } from "../values/bytes.ts";
import { validateInWorker } from "./worker-validator.ts";

const UNAVAILABLE: Readonly<Record<string, StoredData>> = { NONODE: "missing", NOAUTH: "unreadable" };

/** Reads through the calls of the back end. */
export const PAGE_STORE: SchemaStore = {
  async read(paths) {
    const found: StoredData[] = [];
    for (let at = 0; at < paths.length; at += PATHS_MAX) {
      const batch = paths.slice(at, at + PATHS_MAX);
      const stats = await call("stats", { paths: batch });
      const reads = stats.map((stat, index) =>
        typeof stat === "string" ? UNAVAILABLE[stat]! : dataOf(batch[index]!),
      );
      found.push(...(await Promise.all(reads)));
    }
    return found;
  },
  async names(path, countMax) {
    const [stat] = await call("stats", { paths: [path] });
    return typeof stat === "object" && stat.numChildren <= countMax ? childrenOf(path) : undefined;
  },
};

function dataOf(path: string): Promise<StoredData> {
  return call("znode", { path }).then(
    ({ data }) => fromBase64(data),
    (error: unknown) => UNAVAILABLE[failureOf(error).code] ?? Promise.reject(error),
  );
}

/** Why these writes would be refused, if they would. */
export async function schemaErrorOf(
  writes: readonly IntendedWrite[],
  store: SchemaStore = PAGE_STORE,
): Promise<SchemaError | undefined> {
  try {
    await checkWrites({ store, validate: validateInWorker }, { writes });
    return undefined;
  } catch (error) {
    if (error instanceof SchemaError) return error;
    throw error;
  }
}

/** Refuses writes that violate a `PATH.schema.json`. @param outcome such as "Nothing was saved" */
export async function requireValid(writes: readonly IntendedWrite[], outcome: string): Promise<void> {
  const error = await schemaErrorOf(writes).catch((cause) => {
    // The check reads first, so it is the first to meet an ended sign-in, and gets the advice for a new visitor.
    if (failureOf(cause).code !== "AUTHFAILED") throw cause;
    throw new CallError({ code: "SIGNEDOUT", message: "Sign in to make changes." });
  });
  if (error !== undefined) throw new Error(`${outcome}. ${error.message}.`);
}
