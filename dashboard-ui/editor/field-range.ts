import { type Node, parseTree } from "jsonc-parser";

/**
 * Where a field is in valid JSON. A missing field is marked at the brace of its object, and a list or an object at its
 * key or first character, so that a mark never covers many lines.
 */
export function rangeOfField(text: string, field: readonly string[]): { from: number; to: number } {
  let node: Node | undefined = parseTree(text.replace(/^\ufeff/, " "));
  if (node === undefined) return { from: 0, to: 0 };
  for (const step of field) {
    const child: Node | undefined =
      node.type === "array"
        ? node.children![Number(step)]
        : node.children?.findLast((property) => property.children![0]!.value === step)?.children?.[1];
    if (child === undefined) return { from: node.offset, to: node.offset + 1 };
    node = child;
  }
  const from = node.parent?.type === "property" ? node.parent.offset : node.offset;
  return { from, to: node.offset + (node.children === undefined ? node.length : 1) };
}
