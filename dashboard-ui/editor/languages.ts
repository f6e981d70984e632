import { type Scanners, SMALL_SCANNERS } from "../values/field-changes.ts";
import { indentJson } from "../values/indent.ts";
import { scanJson } from "../values/json.ts";
import { formatProperties, scanProperties } from "../values/properties.ts";
import { type Language, SyntaxIssue } from "../values/syntax.ts";
import { checkXml, formatXml, scanXml } from "./xml.ts";
import { checkYaml, formatYaml, scanYaml } from "./yaml.ts";

const TOOLS: Record<Language, { check(text: string): void; format(text: string): string | undefined }> = {
  Text: { check() {}, format: (text) => text },
  JSON: { check: scanJson, format: indentJson },
  YAML: { check: checkYaml, format: formatYaml },
  XML: { check: checkXml, format: formatXml },
  Properties: { check: scanProperties, format: formatProperties },
};

export const ALL_SCANNERS: Scanners = { ...SMALL_SCANNERS, YAML: scanYaml, XML: scanXml };

/** The first syntax error. An empty text has none, because any znode may be empty. */
export function issueOf(language: Language, text: string): SyntaxIssue | undefined {
  try {
    if (text !== "") TOOLS[language].check(text);
    return undefined;
  } catch (error) {
    if (error instanceof SyntaxIssue) return error;
    if (error instanceof RangeError) return new SyntaxIssue("Too large or too deeply nested to check", 0);
    throw error;
  }
}

/** The text with a new layout and the same content, or undefined if it is invalid or that is not possible. */
export function formatted(language: Language, text: string): string | undefined {
  if (issueOf(language, text) !== undefined) return undefined;
  const mark = text.startsWith("\ufeff") ? "\ufeff" : "";
  const result = TOOLS[language].format(text.slice(mark.length));
  if (result === undefined) return undefined;
  return mark + result + (text.endsWith("\n") && !result.endsWith("\n") ? "\n" : "");
}
