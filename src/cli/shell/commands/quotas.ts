// The commands for quotas.

import {
  createQuota,
  isQuotaEnforced,
  limitsPath,
  limitsText,
  quotaAbove,
  quotaBelow,
  removeQuota,
  statsPath,
  updateQuota,
} from "../../../actions/quota.ts";
import type { Client } from "../../../client/client.ts";
import { KeeperError } from "../../../client/errors.ts";
import { QUOTA_PATH } from "../../../protocol/path.ts";
import { NO_QUOTA, parseQuota, type QuotaNumbers } from "../../../protocol/quota-text.ts";
import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { dataText } from "../../print/data-text.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import type { OptionRow, ParsedArgs } from "../parsing/option-parser.ts";

/** Maps each option letter to the quota limit that it sets. */
const QUOTA_FIELDS: Readonly<Record<string, keyof QuotaNumbers>> = {
  n: "count",
  b: "bytes",
  N: "countHardLimit",
  B: "byteHardLimit",
};

const DESCRIPTIONS: readonly (readonly [string, string])[] = [
  ["n", "num soft quota"],
  ["b", "bytes soft quota"],
  ["N", "num hard quota"],
  ["B", "bytes hard quota"],
];

/** Returns the options of `setquota`, which take values, or of `delquota`, which are flags. */
function quotaOptions(kind: "values" | "flags"): OptionRow[] {
  return DESCRIPTIONS.map(([name, description]) =>
    kind === "values" ? { name, description, hasValue: true } : { name, description },
  );
}

/** `setquota -n|-b|-N|-B val path`: sets one quota limit for a subtree and keeps the other limits. */
export const setQuota: ShellCommand = {
  options: { rows: quotaOptions("values"), group: "required" },
  argsMin: 1,
  async run(args, context) {
    const path = args.args[0]!;
    if (path.startsWith(QUOTA_PATH)) throw new CliError(`cannot set a quota under the path: ${QUOTA_PATH}`);
    const change = readLimit(args);
    checkPath(path);
    if ((await context.client.exists(path)) === null) throw new CliError(`${path} does not exist.`);
    if (path === "/") throw new CliError("Path must not end with / character");
    await rejectNested(context.client, path);
    const limits = await write(context, path, change);
    const isHard = Math.max(limits.countHardLimit, limits.byteHardLimit) >= 0;
    if (isHard && (await isQuotaEnforced(context.client, path)) === false)
      context.err(
        "Warning: This server does not enforce quotas, so the limit rejects nothing. Set enforceQuota=true on all servers.",
      );
    return { path, limits };
  },
};

/** @throws CliError with the message of Apache's shell, which exits with 0 */
function readLimit(args: ParsedArgs): Partial<QuotaNumbers> {
  const letter = Object.keys(QUOTA_FIELDS).find((name) => args.has(name))!;
  const field = QUOTA_FIELDS[letter]!;
  const text = args.value(letter) ?? "";
  const isCount = field === "count" || field === "countHardLimit";
  const max = isCount ? 2 ** 31 - 1 : Number.MAX_SAFE_INTEGER;
  const value = Number(text);
  if (!/^[+-]?\d+$/.test(text) || Math.abs(value) > max)
    throw new CliError("NumberFormatException happens when parsing the option value");
  if (isCount ? value > 0 : value >= 0) return { [field]: value };
  throw new CliError(
    isCount
      ? "the num quota must be greater than zero"
      : "the bytes quota must be greater than or equal to zero",
  );
}

/** Quotas cannot be nested, so this throws if an ancestor or a descendant of `path` already has one. */
async function rejectNested(client: Client, path: string): Promise<void> {
  const child = await quotaBelow(client, path);
  if (child !== undefined) throw new CliError(`${path} has a child ${child} which has a quota`);
  const parent = await quotaAbove(client, path);
  if (parent !== undefined) throw new CliError(`${path} has a parent ${parent} which has a quota`);
}

async function write(
  context: CommandContext,
  path: string,
  change: Partial<QuotaNumbers>,
): Promise<QuotaNumbers> {
  const { client } = context;
  const isNew = (await client.exists(limitsPath(path))) === null;
  const before = isNew ? NO_QUOTA : (parseQuota((await client.get(limitsPath(path))).data) ?? NO_QUOTA);
  const limits = { ...before, ...change };
  await (isNew ? createQuota : updateQuota)(client, path, limits);
  warn(context, limits, parseQuota((await client.get(statsPath(path))).data) ?? NO_QUOTA);
  return limits;
}

function warn(context: CommandContext, limits: QuotaNumbers, usage: QuotaNumbers): void {
  const isBelow = (soft: number, hard: number, used: number): boolean =>
    (soft > -1 && soft < used) || (hard > -1 && hard < used);
  if (isBelow(limits.count, limits.countHardLimit, usage.count))
    context.out(`[Warning]: the count quota you create is less than the existing count:${usage.count}`);
  if (isBelow(limits.bytes, limits.byteHardLimit, usage.bytes))
    context.out(`[Warning]: the bytes quota you create is less than the existing bytes:${usage.bytes}`);
}

/** `listquota path`: prints the limits and the usage stored in the path's quota znodes. */
export const listQuota: ShellCommand = {
  argsMin: 1,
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

/**
 * `delquota [-n|-b|-N|-B] path`: removes one limit. Without an option it removes the whole quota, including parent
 * znodes in the quota tree that become empty.
 */
export const delQuota: ShellCommand = {
  options: { rows: quotaOptions("flags"), group: "optional" },
  argsMin: 1,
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
