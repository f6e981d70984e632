import { parser } from "@lezer/xml";
import { SyntaxIssue } from "../values/syntax.ts";

type XmlNode = ReturnType<typeof parser.parse>["topNode"];

/** Deeper elements are left as they are, so that the output cannot grow with the square of the input. */
const DEPTH_MAX = 40;
const MESSAGES: Readonly<Record<string, string>> = {
  MismatchedCloseTag: "This closing tag does not match the open element",
  MissingCloseTag: "An element is not closed",
  InvalidEntity: "Write & as &amp;",
};

/** Checks tags, attributes and entities, but not against a DTD or a schema. @throws SyntaxIssue */
export function checkXml(text: string): void {
  const tree = parser.parse(text);
  tree.iterate({
    enter({ type, from }) {
      const message = type.isError ? "Invalid XML" : MESSAGES[type.name];
      if (message !== undefined) throw new SyntaxIssue(message, from);
    },
  });
  const second = tree.topNode.getChildren("Element")[1];
  if (second !== undefined) throw new SyntaxIssue("A document has only one root element", second.from);
}

/** Reports each attribute, text and empty element, with its path. @throws SyntaxIssue */
export function scanXml(text: string, onValue: (path: string, source: string) => void): void {
  const source = ({ from, to }: XmlNode): string => text.slice(from, to);
  const scan = (element: XmlNode, parent: string): void => {
    const tag = element.firstChild!;
    const path = `${parent}/${source(tag.getChild("TagName")!)}`;
    const attributes = tag.getChildren("Attribute");
    const children = element.getChildren("Element");
    for (const each of attributes) onValue(`${path}/@${source(each.firstChild!)}`, source(each.lastChild!));
    let content = "";
    for (let part = tag.nextSibling; part !== null; part = part.nextSibling)
      if (!["Element", "Comment", "CloseTag"].includes(part.name)) content += source(part);
    const isLayout = children.length > 0 ? content.trim() === "" : attributes.length > 0 && content === "";
    if (!isLayout) onValue(path, content);
    for (const child of children) scan(child, path);
  };
  checkXml(text);
  for (const root of parser.parse(text).topNode.getChildren("Element")) scan(root, "");
}

/** Indents valid XML. Only white space between elements changes, and none in an element that holds text. */
export function formatXml(text: string): string {
  const source = ({ from, to }: XmlNode): string => text.slice(from, to);
  const isSpace = (node: XmlNode): boolean => node.name === "Text" && /^[ \t\r\n]*$/.test(source(node));
  const partsOf = (node: XmlNode): XmlNode[] => {
    const parts: XmlNode[] = [];
    for (let part = node.firstChild; part !== null; part = part.nextSibling)
      if (!isSpace(part)) parts.push(part);
    return parts;
  };
  const format = (node: XmlNode, depth: number): string => {
    if (node.name !== "Element" || depth > DEPTH_MAX) return source(node);
    const parts = partsOf(node);
    const inner = parts.slice(1, -1);
    const holdsOnlyMarkup =
      inner.some(({ name }) => name === "Element") &&
      inner.every(({ name }) => ["Element", "Comment", "ProcessingInst"].includes(name));
    if (!holdsOnlyMarkup || source(parts[0]!).includes("xml:space")) return source(node);
    const newLine = `\n${"  ".repeat(depth)}`;
    const lines = inner.map((part) => `${newLine}  ${format(part, depth + 1)}`);
    return source(parts[0]!) + lines.join("") + newLine + source(parts.at(-1)!);
  };
  return partsOf(parser.parse(text).topNode)
    .map((part) => format(part, 0))
    .join("\n");
}
