import { valuePathOf } from "../../src/actions/schemas/schema-path.ts";
import { PAGE_STORE, requireValid } from "./page-check.ts";

/**
 * Checks a copy to a new path. Only its root can meet a stored schema or value, so the page reads just that root and
 * the pairs below it.
 * @param schemas the schemas in the source, as its preview has listed them
 */
export async function requireValidCopy(
  source: string,
  destination: string,
  schemas: readonly string[],
): Promise<void> {
  const pairs = schemas.flatMap((path) => (path === source ? [] : [path, valuePathOf(path)!]));
  const paths = [...new Set([source, ...pairs])];
  const writes = (await PAGE_STORE.read(paths)).flatMap((data, at) =>
    typeof data === "string"
      ? []
      : { path: destination + paths[at]!.slice(source.length), data, isNew: true },
  );
  await requireValid(writes, "Nothing was copied");
}
