// Rules and quotas name paths, so they do not move with the data.
import type { Client } from "../client/index.ts";
import type { SubtreePolicy } from "../protocol/inspection.ts";
import { inspect, isWithin, serverPathOf } from "./inspect.ts";
import { hasRules } from "./permissions.ts";
import { limitsPath, quotaAbove, quotaBelow } from "./quota.ts";
import { absence } from "./walk/paced-walk.ts";

/** Warnings about the rules and quotas of the source that have no equal at the destination. */
export async function lostPolicies(client: Client, source: string, destination: string): Promise<string[]> {
  const [before, after = []] = await Promise.all(
    [source, destination].map((path) => inspect(client, "policies", path)),
  );
  if (before === undefined) return warningsOfOtherServer(client, source, destination);
  const from = serverPathOf(client, source);
  const to = serverPathOf(client, destination);
  return before.flatMap((policy) => {
    const moved = isWithin(policy.top, from) ? to + policy.top.slice(from.length) : to;
    const covering = after.filter(({ top }) => isWithin(moved, top));
    return covering.some(({ terms }) => terms === policy.terms) ? [] : warningOf(policy, moved);
  });
}

function warningOf({ name, top }: Pick<SubtreePolicy, "name" | "top">, moved: string): string {
  return `${top} is governed by ${name}, which does not apply to ${moved}. Set the same there`;
}

async function warningsOfOtherServer(client: Client, source: string, destination: string): Promise<string[]> {
  const unknown = `This server cannot report whether a rule or a quota governs ${source}. None moves with the data`;
  if (client.chroot !== "" || (await hasRules(client))) return [unknown];
  try {
    const top = (await client.exists(limitsPath(source)))
      ? source
      : ((await quotaBelow(client, source)) ?? (await quotaAbove(client, source)));
    return top === undefined || isWithin(destination, top)
      ? []
      : [warningOf({ name: "a quota", top }, destination)];
  } catch (error) {
    absence(error);
    return [unknown];
  }
}
