// Rules and quotas name paths, so they do not move with the data.
import type { Client } from "../client/index.ts";
import type { SubtreePolicy } from "../protocol/inspection.ts";
import { ActionError } from "./action-error.ts";
import { inspect, isWithin, serverPathOf } from "./inspect.ts";
import { hasRules } from "./permissions.ts";
import { limitsPath, quotaAbove, quotaBelow } from "./quota.ts";
import { absence } from "./walk/paced-walk.ts";

const RESTRICTIONS = ["restrictsReads", "restrictsWrites"] as const;

/** What a move takes the data out from under. */
export interface LostPolicy {
  readonly warning: string;
  /** Whether no rule would restrict the reads or the writes that a rule restricts now. */
  readonly exposes: boolean;
}

/** The rules and quotas of the source that have no equal at the destination. */
export async function lostPolicies(
  client: Client,
  source: string,
  destination: string,
): Promise<LostPolicy[]> {
  const [before, after = []] = await Promise.all(
    [source, destination].map((path) => inspect(client, "policies", path)),
  );
  if (before === undefined)
    return (await warningsOfOtherServer(client, source, destination)).map((warning) => ({
      warning,
      exposes: false,
    }));
  const from = serverPathOf(client, source);
  const to = serverPathOf(client, destination);
  return before.flatMap((policy) => {
    const moved = isWithin(policy.top, from) ? to + policy.top.slice(from.length) : to;
    const covering = after.filter(({ top }) => isWithin(moved, top));
    if (covering.some(({ terms }) => terms === policy.terms)) return [];
    return {
      warning: warningOf(policy, moved),
      exposes: RESTRICTIONS.some((kind) => policy[kind] && !covering.some((other) => other[kind])),
    };
  });
}

/** A warning would come too late for data that others can then read or change. @throws {@link ActionError} */
export function rejectExposure(policies: readonly LostPolicy[]): void {
  const exposing = policies.find(({ exposes }) => exposes);
  if (exposing === undefined) return;
  throw new ActionError(
    `The move would let other clients read or change restricted data. ${exposing.warning} first, or remove the rule. Nothing was changed.`,
    "CONFLICT",
  );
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
