import { scanJson } from "./json.ts";
import { scanProperties } from "./properties.ts";
import { languageOf, SyntaxIssue } from "./syntax.ts";

/** A value of a document before and after a change, as it is written. Undefined where it is absent. */
export interface FieldChange {
  readonly path: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** The values that differ between two JSON or properties documents. Undefined for any other pair of texts. */
export function fieldChanges(before: string, after: string): FieldChange[] | undefined {
  const language = languageOf("", before);
  if (language !== languageOf("", after) || (language !== "JSON" && language !== "Properties"))
    return undefined;
  const scan = language === "JSON" ? scanJson : scanProperties;
  try {
    const [old, next] = [fieldsOf(before, scan), fieldsOf(after, scan)];
    return [...new Set([...old.keys(), ...next.keys()])]
      .map((path) => ({ path, before: old.get(path), after: next.get(path) }))
      .filter((change) => change.before !== change.after);
  } catch (error) {
    if (error instanceof SyntaxIssue) return undefined;
    throw error;
  }
}

function fieldsOf(text: string, scan: typeof scanJson): Map<string, string> {
  const [fields, repeats] = [new Map<string, string>(), new Map<string, number>()];
  scan(text, (path, source) => {
    const occurrence = (repeats.get(path) ?? 0) + 1;
    repeats.set(path, occurrence);
    fields.set(occurrence === 1 ? path : `${path} (occurrence ${occurrence})`, source);
  });
  return fields;
}
