import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import type { Client } from "../../client/index.ts";
import type { StepLine } from "../../protocol/history.ts";
import { pathAndAncestors } from "../../protocol/path.ts";
import { grantsMore } from "../acl-entry.ts";
import { listed } from "../action-error.ts";
import { absence } from "../walk/paced-walk.ts";
import { aclToEntries } from "../znode-values.ts";

/**
 * The znodes that an undo would make more open than their place is now. A restored ACL is compared with the present
 * one. A recreated znode is compared with the nearest one that exists, by who may read and write its data.
 */
export async function widenedZnodes(client: Client, steps: readonly StepLine[]): Promise<string[]> {
  const created = steps.filter(({ op }) => op === "create");
  const missing = new Set(created.map(({ path }) => path));
  for (const { op, path } of steps) if (op === "delete") missing.delete(path);
  const placeOf = (path: string): string => pathAndAncestors(path).find((each) => !missing.has(each))!;
  const read = async (path: string): Promise<[string, string[]]> => {
    const reply = await client.getAcl(path).catch(absence);
    // An ACL that the caller may not read is known to allow nothing.
    return [path, typeof reply === "string" ? [] : aclToEntries(reply.acl)];
  };
  const places = new Set(created.map(({ path }) => placeOf(path)));
  const present = new Map(await inParallel([...places], read, IN_FLIGHT_MAX));
  const isWidened = ({ op, path, before, after }: StepLine): boolean =>
    op === "create"
      ? grantsMore(after!.acl, present.get(placeOf(path))!, "rw")
      : op === "setACL" && grantsMore(after!.acl, before!.acl);
  return steps.filter(isWidened).map(({ path }) => path);
}

/** Describes the result of {@link widenedZnodes}, as a sentence without a full stop. */
export function wideningText(paths: readonly string[]): string {
  return `The old ACL of ${listed(paths)} gives access to clients that do not have it there now`;
}
