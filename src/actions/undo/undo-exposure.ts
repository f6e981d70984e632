// Puts the steps of an undo before `exposure`.
import type { Client } from "../../client/index.ts";
import type { HistoricalZnodeJson, HistoryLine, StepLine } from "../../protocol/history.ts";
import { parentOf, pathAndAncestors } from "../../protocol/path.ts";
import { listed } from "../action-error.ts";
import {
  type Arrival,
  distinctSources,
  exceededSource,
  exposure,
  type Place,
  type Restriction,
  rulesAt,
  type Source,
} from "../exposure.ts";
import { isWithin } from "../inspect.ts";
import { aclsOf, surroundingsOf } from "../surroundings.ts";

/** The result of {@link exposure} for an undo. It needs no more permissions than the steps themselves. */
export async function undoExposure(client: Client, steps: readonly StepLine[]): Promise<string | undefined> {
  const created = steps.filter(({ op }) => op === "create");
  const values = new Set(created.map(({ after }) => textOf(after!)));
  // The undo of a move deletes the copies, which may be better protected than the old paths are now.
  const copies = steps.filter(
    ({ op, before }) => op === "delete" && textOf(before!) && values.has(textOf(before!)),
  );
  const places = await placesOf(client, created);
  const decide = (rules: readonly Restriction[], copyRules: readonly Restriction[]): string | undefined => {
    const sources = sourcesByValue(copies, copyRules);
    const arrivalOf = ({ op, path, before, after }: StepLine): Arrival | [] => {
      if (op === "setACL") return { path, acl: after!.acl, sources: [presentSource(before!)] };
      if (op !== "create") return [];
      const candidates = sources.get(textOf(after!)) ?? [];
      // A value is no secret if any znode that has it is as open.
      const isOpen = candidates.some((each) => !exceededSource(after!.acl, rulesAt(rules, path), each));
      return {
        path,
        acl: after!.acl,
        sources: isOpen ? [] : candidates.slice(0, 1),
        place: places.get(path),
      };
    };
    return exposure(steps.flatMap(arrivalOf), { rules, hasChroot: client.chroot !== "" });
  };
  // Without copies, a rule can only excuse a znode, so most undos need not ask for the rules.
  if (copies.length === 0 && decide([], []) === undefined) return undefined;
  return decide(await rulesAround(client, created), await rulesAround(client, copies));
}

/**
 * Leaves out the steps that would widen an ACL, so that old values return under the present one. A step stays if the
 * present ACL has a reader that the old one lacked, because then neither is safe.
 */
export async function* keepingAcls(lines: AsyncIterable<HistoryLine>): AsyncIterable<HistoryLine> {
  const kept: string[] = [];
  for await (const line of lines) {
    if (line.type === "step" && line.op === "setACL" && onlyWidens(line.before!, line.after!))
      kept.push(line.path);
    else yield line;
  }
  if (kept.length > 0) yield { type: "note", text: `The present ACL of ${listed(kept)} is kept` };
}

function onlyWidens(present: HistoricalZnodeJson, old: HistoricalZnodeJson): boolean {
  return (
    exceededSource(old.acl, [], presentSource(present)) !== undefined &&
    exceededSource(present.acl, [], { name: "before", acl: old.acl, rules: [], guards: "r" }) === undefined
  );
}

function presentSource({ acl }: HistoricalZnodeJson): Source {
  return { name: "now", acl, rules: [], guards: "cdrwa" };
}

/** The data as text, which is empty if there is none. */
function textOf(znode: HistoricalZnodeJson): string {
  return "dataBase64" in znode ? znode.dataBase64 : (znode.data ?? "");
}

function sourcesByValue(copies: readonly StepLine[], rules: readonly Restriction[]): Map<string, Source[]> {
  const sourceOf = ({ path, before }: StepLine): Source => ({
    name: `the deleted ${path}`,
    acl: before!.acl,
    rules: rulesAt(rules, path),
    guards: "rw",
  });
  const groups = Map.groupBy(copies, ({ before }) => textOf(before!));
  return new Map(groups.entries().map(([value, steps]) => [value, distinctSources(steps.map(sourceOf))]));
}

/** @param created parents first */
async function placesOf(client: Client, created: readonly StepLine[]): Promise<Map<string, Place>> {
  const missing = new Set(created.map(({ path }) => path));
  const parents = new Set(created.map(({ path }) => parentOf(path)!));
  const acls = await aclsOf(client, parents.difference(missing));
  const places = new Map<string, Place>();
  for (const { path, parent } of created) {
    const above = parentOf(path)!;
    const acl = acls.get(above) ?? [];
    places.set(
      path,
      places.get(above) ?? { path: above, acl, sourceAcl: parent?.hasSameAcl ? acl : undefined },
    );
  }
  return places;
}

/** Asks at the deepest path that contains all steps, because a subtree's owner may read nothing above it. */
async function rulesAround(client: Client, steps: readonly StepLine[]): Promise<readonly Restriction[]> {
  if (steps.length === 0) return [];
  const top = pathAndAncestors(steps[0]!.path).find((each) =>
    steps.every(({ path }) => isWithin(path, each)),
  )!;
  return (await surroundingsOf(client, top)).rules;
}
