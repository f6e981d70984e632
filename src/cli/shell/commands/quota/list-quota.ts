import { limitsPath, statsPath } from "../../../../actions/quota.ts";
import { KeeperError } from "../../../../client/errors.ts";
import { parseQuota } from "../../../../protocol/quota-text.ts";
import { checkPath } from "../../../frame/path-check.ts";
import { dataText } from "../../../print/data-text.ts";
import { NO_OPTIONS, type ShellCommand } from "../../command.ts";

/** `listquota path`: prints the limits and the usage stored in the path's quota znodes. */
export const listQuota: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = args.args[0]!;
    context.err(`absolute path is ${limitsPath(path)}`);
    checkPath(limitsPath(path));
    try {
      const { data: limits } = await context.client.get(limitsPath(path));
      const { data: stats } = await context.client.get(statsPath(path));
      context.out(`Output quota for ${path} ${dataText(limits)}`);
      context.out(`Output stat for ${path} ${dataText(stats)}`);
      return { path, limits: parseQuota(limits) ?? null, usage: usageOf(dataText(stats)) };
    } catch (error) {
      if (!(error instanceof KeeperError) || error.code !== "NONODE") throw error;
      context.err(`quota for ${path} does not exist.`);
      return { path, limits: null, usage: null };
    }
  },
};

function usageOf(text: string): { readonly count: number; readonly bytes: number } {
  const number = (key: string): number =>
    Number(new RegExp(`(?:^|[,;])${key}=(-?\\d+)`).exec(text)?.[1] ?? 0);
  return { count: number("count"), bytes: number("bytes") };
}
