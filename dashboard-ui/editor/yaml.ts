import { isAlias, isMap, isNode, isScalar, isSeq, Lexer, parseAllDocuments, visit } from "yaml";
import { SyntaxIssue } from "../values/syntax.ts";

/** This schema reads every scalar but null as a string, so that no number is converted. Repeated keys stay. */
const AS_WRITTEN = {
  schema: "failsafe",
  customTags: ["null"],
  uniqueKeys: false,
  prettyErrors: false,
} as const;

function parse(text: string) {
  return parseAllDocuments(text, { ...AS_WRITTEN, customTags: [...AS_WRITTEN.customTags] });
}

/** @throws SyntaxIssue */
export function checkYaml(text: string): void {
  const [error] = parse(text).flatMap(({ errors }) => errors);
  if (error !== undefined) throw new SyntaxIssue(error.message, error.pos[0]);
}

/** Reports each value as it is written, with its path. @throws SyntaxIssue */
export function scanYaml(text: string, onValue: (path: string, source: string) => void): void {
  const sourceOf = (node: unknown): string =>
    isNode(node) ? text.slice(node.range![0], node.range![1]) : "";
  const scan = (node: unknown, path: string): void => {
    if (isNode(node) && node.tag !== undefined) onValue(`${path} (tag)`, node.tag);
    if (isNode(node) && !isAlias(node) && node.anchor) onValue(`${path} (anchor)`, node.anchor);
    if (isMap(node) && node.items.length > 0)
      for (const { key, value } of node.items) scan(value, `${path}${path && "."}${sourceOf(key)}`);
    else if (isSeq(node) && node.items.length > 0)
      for (const [index, item] of node.items.entries()) scan(item, `${path}[${index}]`);
    else onValue(path, sourceOf(node));
  };
  checkYaml(text);
  for (const [index, { contents }] of parse(text).entries())
    scan(contents, index === 0 ? "" : `(document ${index + 1})`);
}

/** Indents valid YAML. Returns undefined if the result would differ in a value, its quoting or a comment. */
export function formatYaml(text: string): string | undefined {
  const formatted = parse(text)
    .map((document) => document.toString({ lineWidth: 0, flowCollectionPadding: false }))
    .join("");
  return contentOf(formatted) === contentOf(text) ? formatted : undefined;
}

function contentOf(text: string): string {
  const content: unknown[] = [...new Lexer().lex(text)]
    .filter((token) => token.startsWith("#"))
    .map((comment) => comment.trimEnd());
  for (const document of parse(text)) {
    content.push(document.errors.length);
    visit(document, (key, node, ancestors) => {
      if (isScalar(node)) content.push(node.type, node.source);
      if (isAlias(node)) content.push(node.source);
      else if (isNode(node)) content.push(node.anchor, node.tag);
      content.push([key, ancestors.length]);
    });
  }
  return JSON.stringify(content);
}
