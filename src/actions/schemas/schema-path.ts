// The dashboard's pages use this file too, so it must not depend on Node.js.

import { validatePath } from "../../protocol/path.ts";

const SUFFIX = ".schema.json";

/** Where the JSON Schema of a znode is, if it has one. The root has no sibling. */
export function schemaPathOf(path: string): string | undefined {
  return path === "/" ? undefined : path + SUFFIX;
}

/** The znode that `path` is the JSON Schema of, or undefined if it is not named like one. */
export function valuePathOf(path: string): string | undefined {
  if (!path.endsWith(SUFFIX)) return undefined;
  const value = path.slice(0, -SUFFIX.length);
  return value !== "/" && validatePath(value) === undefined ? value : undefined;
}
