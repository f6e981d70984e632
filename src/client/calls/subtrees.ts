import { isCode } from "../../protocol/is-code.ts";
import { parentOf } from "../../protocol/path.ts";
import type { BasicCalls } from "../basic-calls.ts";
import { callOptionsOf, type EnsureOptions } from "../call-options.ts";

/**
 * Creates `path` and its missing ancestors, even while another client deletes them. `ensure` creates one znode unless
 * it exists.
 */
export async function ensureServerPath(path: string, ensure: (path: string) => Promise<void>): Promise<void> {
  const missing = path === "/" ? [] : [path];
  for (let at = missing.at(-1); at !== undefined; at = missing.at(-1)) {
    try {
      await ensure(at);
      missing.pop();
    } catch (error) {
      const parent = parentOf(at);
      if (!isCode(error, "NONODE") || parent === undefined || parent === "/") throw error;
      missing.push(parent);
    }
  }
}

/** Calls `create`, and again after creating the ancestors of `path` if they are missing. */
export async function withParents<T>(
  client: BasicCalls,
  path: string,
  options: EnsureOptions,
  create: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await create();
    } catch (error) {
      const parent = parentOf(path);
      if (!isCode(error, "NONODE") || parent === undefined) throw error;
      await client.ensurePath(parent, { ...callOptionsOf(options), acl: options.acl });
    }
  }
}
