import { scanJson } from "./json.ts";
import { scanProperties } from "./properties.ts";
import { type Language, languageOf, SyntaxIssue } from "./syntax.ts";

/** A value of a document before and after a change, as it is written. Undefined where it is absent. */
export interface FieldChange {
  readonly path: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** Reports each value of a document with its path. @throws SyntaxIssue */
export type Scanner = (text: string, onValue: (path: string, source: string) => void) => void;
export type Scanners = Partial<Record<Language, Scanner>>;

/** The scanners that need no library. The editor's chunk has the others. */
export const SMALL_SCANNERS: Scanners = { JSON: scanJson, Properties: scanProperties };

/** The values that differ between two valid documents of one language. Undefined for any other pair of texts. */
export function fieldChanges(before: string, after: string, scanners: Scanners): FieldChange[] | undefined {
  const language = languageOf("", before);
  const scan = scanners[language];
  if (scan === undefined || language !== languageOf("", after)) return undefined;
  try {
    const old = fieldsOf(before, scan);
    const next = fieldsOf(after, scan);
    return [...new Set([...old.keys(), ...next.keys()])]
      .map((path) => ({ path, before: old.get(path), after: next.get(path) }))
      .filter((change) => change.before !== change.after);
  } catch (error) {
    if (error instanceof SyntaxIssue || error instanceof RangeError) return undefined;
    throw error;
  }
}

function fieldsOf(text: string, scan: Scanner): Map<string, string> {
  const fields = new Map<string, string>();
  const repeats = new Map<string, number>();
  scan(text, (path, source) => {
    const occurrence = (repeats.get(path) ?? 0) + 1;
    repeats.set(path, occurrence);
    fields.set(occurrence === 1 ? path : `${path} (occurrence ${occurrence})`, source);
  });
  return fields;
}
