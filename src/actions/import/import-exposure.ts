// Puts the writes of an import, a copy or a move before `exposure`. The dashboard's pages use this file too, so it must
// not depend on Node.js.

import { parentOf } from "../../protocol/path.ts";
import { absolutePath, relativePath } from "../export/export-format.ts";
import {
  type Arrival,
  distinctSources,
  exposure,
  type Place,
  type Restriction,
  rulesAt,
  type Source,
  type Surroundings,
} from "../exposure.ts";
import { OPEN } from "./import-access.ts";
import type { ImportWrite } from "./import-target.ts";

type Acl = readonly string[];

/** What protects a source, besides the ACLs of its own znodes. */
export interface Origin {
  readonly route: "copy" | "copy to another ensemble" | "move";
  readonly rules: readonly Restriction[];
  readonly parentAcl?: Acl | undefined;
}

/** An import that has been compared with its target. All paths are those of the target, except `sourceRoot`. */
export interface Transfer {
  readonly root: string;
  readonly sourceRoot: string;
  readonly origin: Origin;
  readonly surroundings: Surroundings;
  /** Parents come first. */
  readonly writes: readonly ImportWrite[];
  /** Every znode of the source, with its ACL there if it has one. */
  readonly sourceAcls: ReadonlyMap<string, Acl | undefined>;
  /** The existing znodes that are overwritten or get children. */
  readonly storedAcls: ReadonlyMap<string, Acl>;
  /** The znodes that the import deletes. */
  readonly prunedAcls: ReadonlyMap<string, Acl>;
  /** Whether the user has chosen the ACL of the source's znodes, which answers the question about their place. */
  readonly hasChosenAcl: boolean;
}

const ALL = "cdrwa";

/** The result of {@link exposure} for an import. */
export function importExposure(transfer: Transfer): string | undefined {
  return exposure(arrivalsOf(transfer), transfer.surroundings);
}

function* arrivalsOf(transfer: Transfer): Iterable<Arrival> {
  const { root, sourceRoot, origin, surroundings, sourceAcls, storedAcls } = transfer;
  const sourceRules = comparableRules(transfer);
  const sourcesOf = (path: string, guards: string): Source[] => {
    if (!sourceAcls.has(path)) return [];
    const rules = rulesAt(sourceRules, absolutePath(sourceRoot, relativePath(root, path)));
    return [{ name: "the source", acl: sourceAcls.get(path) ?? OPEN, rules, guards }];
  };
  // A renamed file arrives as a deletion and a creation, so any new znode may have the content of any deleted one.
  const pruned = distinctSources(
    [...transfer.prunedAcls].map(([path, acl]) => ({
      name: `the deleted ${path}`,
      acl,
      rules: rulesAt(surroundings.rules, path),
      guards: ALL,
    })),
  );
  const places = new Map<string, Place>();
  const parents = new Set<string>();
  const overwritten = new Set<string>();
  for (const { path, acl = OPEN, version } of transfer.writes) {
    if (version !== undefined) {
      overwritten.add(path);
      continue;
    }
    const parent = parentOf(path)!;
    if (!places.has(parent)) parents.add(parent);
    const sourceAcl = parent.length < root.length ? origin.parentAcl : sourceAcls.get(parent);
    const place = places.get(parent) ?? { path: parent, acl: storedAcls.get(parent) ?? [], sourceAcl };
    places.set(path, place);
    // A missing ancestor of the root is not part of the source, and always gets the open ACL.
    if (!sourceAcls.has(path)) {
      yield { path, acl, sources: [], place: { ...place, sourceAcl: undefined } };
      continue;
    }
    // A copy may lose a write= rule, because the original keeps it.
    const sources = sourcesOf(path, origin.route === "move" ? ALL : "r");
    yield { path, acl, sources, place: transfer.hasChosenAcl ? undefined : place };
    if (pruned.length > 0) yield { path, acl, sources: pruned };
  }
  // An existing znode keeps its ACL, which decides who reads its new data, and who lists and deletes its new children.
  if (!surroundings.hasChroot) parents.delete("/");
  for (const path of new Set([...parents, ...overwritten]))
    yield { path, acl: storedAcls.get(path) ?? [], sources: sourcesOf(path, parents.has(path) ? "rd" : "r") };
}

/** The terms of two ensembles' rules cannot be compared, so a read= rule for the same subtree counts as an equal. */
function comparableRules({ root, sourceRoot, origin, surroundings }: Transfer): readonly Restriction[] {
  if (origin.route !== "copy to another ensemble") return origin.rules;
  return origin.rules.map((rule) => {
    const copied = rule.top.length <= sourceRoot.length ? "" : relativePath(sourceRoot, rule.top);
    const tops = [rule.top, absolutePath(root, copied)];
    const equal = surroundings.rules.find(({ top, restrictsReads }) => restrictsReads && tops.includes(top));
    return { ...rule, terms: equal?.terms ?? "" };
  });
}
