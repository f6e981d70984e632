import { NO_QUOTA, parseQuota } from "../../../core/tree/quota-text.ts";
import { childOf, parentOf, QUOTA_PATH } from "../../../protocol/path.ts";
import type { ShellCommand } from "../command.ts";
import { checkPath } from "../parsing/path-check.ts";
import { QUOTA_FIELDS, quotaOptions } from "../parsing/quota-options.ts";
import { limitsPath, limitsText } from "../quota-znodes.ts";
import type { ShellClient } from "../session/shell-client.ts";

/**
 * `delquota [-n|-b|-N|-B] path`: removes one limit. Without an option it removes the whole quota, including parent
 * znodes in the quota tree that become empty.
 */
export const delQuota: ShellCommand = {
  options: { rows: quotaOptions("flags"), group: "optional" },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = args.args[0]!;
    const { client } = context;
    const at = checkPath(limitsPath(path));
    if ((await client.exists(at)) === null) {
      context.out(`Quota does not exist for ${path}`);
      return { path, limits: null };
    }
    const letter = Object.keys(QUOTA_FIELDS).find((name) => args.has(name));
    if (letter === undefined) {
      await removeQuota(client, QUOTA_PATH + path);
      return { path, limits: null };
    }
    const before = parseQuota((await client.get(at)).data) ?? NO_QUOTA;
    const limits = { ...before, [QUOTA_FIELDS[letter]!]: -1 };
    await client.set(at, limitsText(limits));
    return { path, limits };
  },
};

async function removeQuota(client: ShellClient, root: string): Promise<void> {
  for (const name of (await client.children(root)).children) await client.delete(childOf(root, name));
  for (let at: string | undefined = root; at !== undefined && at !== QUOTA_PATH; at = parentOf(at)) {
    if ((await client.children(at)).children.length > 0) return;
    await client.delete(at);
  }
}
