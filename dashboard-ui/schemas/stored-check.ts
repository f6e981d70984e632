import { findingText } from "../../src/actions/schemas/schema-finding.ts";
import { schemaPathOf } from "../../src/actions/schemas/schema-path.ts";
import { PAGE_STORE } from "./page-check.ts";
import { validateInWorker } from "./worker-validator.ts";

/** What is wrong with the stored value at `path` or with its schema. What the visitor may not read is not judged. */
export async function storedFault(path: string): Promise<string | undefined> {
  const [value, schema] = (await PAGE_STORE.read([path, schemaPathOf(path)!])).map((data) =>
    typeof data === "string" || data.length === 0 ? undefined : data,
  );
  const finding = schema && (await validateInWorker(schema, value));
  return finding && `${findingText(path, finding)}.`;
}
