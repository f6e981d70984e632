// Decides whether a copy, a move, an import or an undo would open znodes to more clients. It reads nothing itself.
// The dashboard's pages use this file too, so it must not depend on Node.js.

import type { SubtreePolicy } from "../protocol/inspection.ts";
import { grantsMore } from "./acl-entry.ts";
import { listed } from "./action-error.ts";

type Acl = readonly string[];

/** A `read=` or `write=` rule. Its `top` is a path of the client, which is `/` for a rule above a chroot. */
export type Restriction = Pick<
  SubtreePolicy,
  "name" | "top" | "terms" | "restrictsReads" | "restrictsWrites"
>;

/** What the server has told about the surroundings of a path. */
export interface Surroundings {
  /** The rules that cover the path or lie below it. */
  readonly rules: readonly Restriction[];
  /** Below a chroot, `/` is an ordinary znode. */
  readonly hasChroot: boolean;
}

/** What has protected a znode's content so far. */
export interface Source {
  /** Completes "open to more clients than". */
  readonly name: string;
  readonly acl: Acl;
  /** The rules that cover it. */
  readonly rules: readonly Restriction[];
  /** The permissions that nobody may gain. A rule counts for `r` and `w`. */
  readonly guards: string;
}

/** The nearest existing ancestor of a new znode. */
export interface Place {
  readonly path: string;
  /** Empty if the caller may not read it. */
  readonly acl: Acl;
  /** The ACL of its counterpart in the source, if that is known. */
  readonly sourceAcl?: Acl | undefined;
}

/** A znode that gets data, children or an ACL. */
export interface Arrival {
  readonly path: string;
  /** Its ACL afterwards. */
  readonly acl: Acl;
  readonly sources: readonly Source[];
  readonly place?: Place | undefined;
}

const CLAUSES_MAX = 3;

/** Says which znodes would be more open than a source or than their place, without a full stop. Undefined if none. */
export function exposure(
  arrivals: Iterable<Arrival>,
  { rules, hasChroot }: Surroundings,
): string | undefined {
  const exposed = new Map<string, string[]>();
  const check = sourceCheck();
  for (const { path, acl, sources, place } of arrivals) {
    const own = rulesAt(rules, path);
    let than = check(acl, own, sources);
    // The ACL of the real root names the administrators, and says nothing about the data below it.
    if (than === undefined && place && (hasChroot || place.path !== "/") && exceedsPlace(acl, own, place))
      than = `the ancestor ${place.path}`;
    if (than === undefined) continue;
    if (!exposed.has(than)) exposed.set(than, []);
    exposed.get(than)!.push(path);
  }
  const groups = [...exposed];
  const clauses = groups
    .slice(0, CLAUSES_MAX)
    .map(([than, paths]) => `${listed(paths)} would be open to more clients than ${than}`);
  const others = groups.slice(CLAUSES_MAX).flatMap(([, paths]) => paths);
  if (others.length > 0) clauses.push(`${listed(others)} would be more open too`);
  return clauses.join("; ") || undefined;
}

/** The rules that cover a path. */
export function rulesAt(rules: readonly Restriction[], path: string): Restriction[] {
  return rules.filter((rule) => covers(rule, path));
}

/** Leaves out the sources that protect exactly as an earlier one does. */
export function distinctSources(sources: Iterable<Source>): Source[] {
  const distinct = new Map<string, Source>();
  for (const source of sources) {
    const key = keyOf(source.acl, source.rules);
    if (!distinct.has(key)) distinct.set(key, source);
  }
  return [...distinct.values()];
}

/** Names the source, if a znode with this ACL and these rules is open to a client that the source excludes. */
export function exceededSource(acl: Acl, rules: readonly Restriction[], source: Source): string | undefined {
  const others = withoutCaller(acl);
  const { name, guards } = source;
  // An `auth` entry of a source stood for somebody's login, so only the access without a login can be compared.
  const comparable = source.acl.some(isCaller)
    ? others.filter((entry) => /^(world|ip):/.test(entry))
    : others;
  if (acl !== source.acl && admitsMore(comparable, source.acl, guards)) return name;
  if (others.length === 0) return undefined;
  const lost = source.rules.find(
    (rule) =>
      [...guards].some((letter) => restricts(rule, letter)) &&
      !rules.some(({ terms }) => terms === rule.terms),
  );
  return lost && `${name}, which ${lost.name} restricts`;
}

/** Many znodes can share one long list of sources, as those of a pruning import do. A tree has few distinct ACLs. */
function sourceCheck(): (acl: Acl, rules: Restriction[], sources: readonly Source[]) => string | undefined {
  const results = new Map<readonly Source[], Map<string, string | undefined>>();
  return (acl, rules, sources) => {
    const find = () => sources.map((source) => exceededSource(acl, rules, source)).find(Boolean);
    if (sources.length <= 1) return find();
    if (!results.has(sources)) results.set(sources, new Map());
    const [known, key] = [results.get(sources)!, keyOf(acl, rules)];
    if (!known.has(key)) known.set(key, find());
    return known.get(key);
  };
}

/**
 * A read-only parent is the usual namespace, so two things excuse a more open child: a rule that protects it instead of
 * its ancestor, and a source whose ancestor is as closed, which shows that the difference is intended.
 */
function exceedsPlace(acl: Acl, rules: readonly Restriction[], place: Place): boolean {
  const { path, sourceAcl } = place;
  return [..."rw"].some(
    (letter) =>
      admitsMore(withoutCaller(acl), place.acl, letter) &&
      !rules.some((rule) => restricts(rule, letter) && !covers(rule, path)) &&
      (sourceAcl === undefined || admitsMore(withoutCaller(sourceAcl), place.acl, letter)),
  );
}

/** Whether `acl` gives somebody a permission that `other` does not. Whoever has ADMIN can take any permission. */
function admitsMore(acl: Acl, other: Acl, letters: string): boolean {
  if (other.includes("world:anyone:cdrwa")) return false;
  return [...letters].some((letter) => {
    const mayAdminister = other.map((entry) =>
      entry.includes(letter, entry.lastIndexOf(":")) ? `${entry}a` : entry,
    );
    return grantsMore(acl, other, letter) || grantsMore(acl, mayAdminister, "a");
  });
}

/** An `auth` entry of a new znode stands for the caller, who has the data already. */
function withoutCaller(acl: Acl): Acl {
  return acl.filter((entry) => !isCaller(entry));
}

function isCaller(entry: string): boolean {
  return entry.startsWith("auth:");
}

function restricts({ restrictsReads, restrictsWrites }: Restriction, letter: string): boolean {
  return letter === "r" ? restrictsReads : letter === "w" && restrictsWrites;
}

function covers({ top }: Restriction, path: string): boolean {
  return top === "/" || (path.startsWith(top) && (path.length === top.length || path[top.length] === "/"));
}

function keyOf(acl: Acl, rules: readonly Restriction[]): string {
  return JSON.stringify([acl, rules.map(({ terms }) => terms)]);
}
