// Finds the stored contents that an update's function does not see.
import { allIn, contentsAt, type Origin } from "./value-origins.ts";
import { partAt, partsOf, type Shape } from "./value-shape.ts";

/** Each trial reads the whole document, and the keys of a record can be many. */
const TRIALS_MAX = 16;

/**
 * Returns the objects with unknown fields, the arrays that the schema has filtered, and the values that it has replaced.
 * @param read resolves with what readers would get from a stored value, or with undefined if that is invalid
 */
export async function findHidden(
  root: Origin,
  read: (stored: unknown) => Promise<Shape | undefined>,
): Promise<Set<Origin>> {
  const all = allIn(root);
  const hidden = new Set(all.filter(hasUnknownParts));
  // A schema does not say whether it replaces a value, as `catch` does, or converts it, as from seconds to ms. Only in
  // the first case does another value read the same. Fields are tried apart, because one may become invalid.
  const altered = all.filter(isAltered);
  const byName = Map.groupBy(altered, ({ place }) => contentsAt(place, ""));
  const groups = byName.size <= TRIALS_MAX ? byName : Map.groupBy(altered, typesOf);
  for (const group of groups.values()) {
    const trial = await read(withOtherValues(root.stored!, new Set(group.map(({ stored }) => stored))));
    for (const each of group) if (partAt(trial, each.place)?.print === each.read.print) hidden.add(each);
  }
  // The objects within a part such as a `Map` have no counterparts, so only a trial shows that a field is unknown.
  for (const [name, group] of [...unseenNames(altered)].slice(0, TRIALS_MAX)) {
    const trial = await read(withoutField(root.stored!, name, new Set(group.map(({ stored }) => stored))));
    for (const each of group) if (partAt(trial, each.place)?.print === each.read.print) hidden.add(each);
  }
  return hidden;
}

/** The names of the stored fields that the function's form of a part does not mention, each with those parts. */
function unseenNames(parts: readonly Origin[]): Map<string, Origin[]> {
  const namesIn = (shape: Shape): string[] => [
    ...(shape.fields?.keys() ?? []),
    ...partsOf(shape).flatMap(([, part]) => namesIn(part)),
  ];
  const unseen = new Map<string, Origin[]>();
  for (const part of parts.filter(({ read }) => typeof read.value === "object")) {
    const words = new Set(part.read.print.split(/[^\w$]+/));
    for (const name of new Set(namesIn(part.stored!)))
      if (!name.split(/[^\w$]+/).every((word) => words.has(word))) unseen.getOrInsert(name, []).push(part);
  }
  return unseen;
}

function withoutField(
  shape: Shape,
  name: string,
  chosen: ReadonlySet<Shape | undefined>,
  isInside = false,
): unknown {
  const drops = isInside || chosen.has(shape);
  const copy = (part: Shape): unknown => withoutField(part, name, chosen, drops);
  if (shape.fields === undefined) return shape.elements?.map(copy) ?? shape.value;
  const kept = shape.fields.entries().filter(([key]) => !drops || key !== name);
  return Object.fromEntries(kept.map(([key, field]) => [key, copy(field)]));
}

function hasUnknownParts({ read, stored }: Origin): boolean {
  if (read.elements) return read.elements.length < (stored?.elements?.length ?? 0);
  return stored?.fields?.keys().some((name) => read.fields?.has(name) === false) === true;
}

/** Whether the function gets another value than the stored one, as a whole. A number's digits do not count. */
function isAltered({ place, read, stored, parts }: Origin): boolean {
  if (place.length === 0 || stored === undefined || parts !== undefined) return false;
  return stored.print !== read.print && Number(stored.print) !== Number.parseFloat(read.print);
}

const typesOf = ({ stored, read }: Origin): string => `${typeof stored!.value} ${typeof read.value}`;

function withOtherValues(shape: Shape, chosen: ReadonlySet<Shape | undefined>): unknown {
  const { value, print, fields, elements } = shape;
  const number = Number(print);
  if (chosen.has(shape) && (fields || elements)) return fields ? [] : {};
  if (chosen.has(shape)) return Number.isNaN(number) ? `${value}~` : number + (number < 0 ? -1 : 1);
  if (elements) return elements.map((element) => withOtherValues(element, chosen));
  if (!fields) return value;
  return Object.fromEntries(Array.from(fields, ([name, field]) => [name, withOtherValues(field, chosen)]));
}
