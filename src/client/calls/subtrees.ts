import { isCode } from "../../protocol/is-code.ts";
import { parentOf } from "../../protocol/path.ts";
import type { BasicCalls } from "../basic-calls.ts";
import type { CreateOptions } from "../call-options.ts";
import type { CreateResult } from "../types.ts";

/** Creates `path` and its missing ancestors. `ensure` creates one znode unless it exists. */
export async function ensureServerPath(path: string, ensure: (path: string) => Promise<void>): Promise<void> {
  const missing: string[] = [];
  for (let at: string | undefined = path; at !== undefined && at !== "/"; at = parentOf(at)) {
    try {
      await ensure(at);
      break;
    } catch (error) {
      if (!isCode(error, "NONODE")) throw error;
      missing.push(at);
    }
  }
  for (const at of missing.reverse()) await ensure(at);
}

/** Creates a znode, and its ancestors if they are missing. */
export async function createAll(
  client: BasicCalls,
  path: string,
  options: CreateOptions,
): Promise<CreateResult> {
  const { signal, deadlineMs, acl } = options;
  for (;;) {
    try {
      return await client.create(path, options);
    } catch (error) {
      const parent = parentOf(path);
      if (!isCode(error, "NONODE") || parent === undefined) throw error;
      await client.ensurePath(parent, { signal, deadlineMs, acl });
    }
  }
}
