import { parentOf } from "../../src/protocol/path.ts";

export { childOf, nameOf, parentOf, validatePath } from "../../src/protocol/path.ts";

/** The ancestors of a path without the root, the highest first. */
export function ancestorsOf(path: string): string[] {
  const ancestors: string[] = [];
  for (let at = parentOf(path); at !== undefined && at !== "/"; at = parentOf(at)) ancestors.push(at);
  return ancestors.reverse();
}
