import { limitsPath, limitsText, removeQuota } from "../../../../actions/quota.ts";
import { NO_QUOTA, parseQuota } from "../../../../protocol/quota-text.ts";
import { checkPath } from "../../../frame/path-check.ts";
import type { ShellCommand } from "../../command.ts";
import { QUOTA_FIELDS, quotaOptions } from "../../parsing/quota-options.ts";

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
      await removeQuota(client, path);
      return { path, limits: null };
    }
    const before = parseQuota((await client.get(at)).data) ?? NO_QUOTA;
    const limits = { ...before, [QUOTA_FIELDS[letter]!]: -1 };
    await client.set(at, limitsText(limits));
    return { path, limits };
  },
};
