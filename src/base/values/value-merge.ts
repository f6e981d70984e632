// Applies the difference between two values to a third one, from which the first was read.
import { isRounded, JsonText } from "./json-text.ts";
import type { Shape } from "./value-shape.ts";

/** The keys and indexes that lead to a part of a value. */
export type Place = readonly (string | number)[];

/** A part that an update has replaced, added or removed. */
export interface Edit {
  readonly place: Place;
  readonly before: Shape | undefined;
  readonly after: Shape | undefined;
  /** Whether the stored value had this part. If it is only in `before`, a schema has supplied it. */
  readonly wasStored: boolean;
}

export interface Merged {
  readonly value: unknown;
  readonly edits: readonly Edit[];
  /** The arrays in which stored contents were lost, because their elements could not be identified. */
  readonly unclear: readonly Place[];
  /** How many unchanged fields the changed objects have that `stored` lacks. They are numbered from 0. */
  readonly defaults: number;
}

/**
 * Returns `stored` with the changes from `before` to `after`. Every other part keeps its stored form, including the
 * fields that `before` lacks. The fields that `stored` lacks stay absent, except those whose number is in `added`.
 */
export function merge(
  stored: Shape,
  before: Shape,
  after: Shape,
  added: ReadonlySet<number> = new Set(),
): Merged {
  const merger = new Merger(added);
  const value = merger.part([], stored, before, after);
  return { value, edits: merger.edits, unclear: merger.unclear, defaults: merger.defaults };
}

class Merger {
  readonly edits: Edit[] = [];
  readonly unclear: Place[] = [];
  defaults = 0;
  readonly #added: ReadonlySet<number>;

  constructor(added: ReadonlySet<number>) {
    this.#added = added;
  }

  /** Returns undefined for a part that is absent from the result. */
  part(
    place: Place,
    stored: Shape | undefined,
    before: Shape | undefined,
    after: Shape | undefined,
  ): unknown {
    const isUntouched = before?.print === after?.print && after?.isComplete !== false;
    if (isUntouched && stored !== undefined) return stored.value;
    if (isUntouched) return this.#added.has(this.defaults++) ? after?.value : undefined;
    if (before?.fields && after?.fields && (stored === undefined || stored.fields)) {
      const names = new Set([
        ...(stored?.fields?.keys() ?? []),
        ...after.fields.keys(),
        ...before.fields.keys(),
      ]);
      const fields = Array.from(names, (name) => [
        name,
        this.part(
          [...place, name],
          stored?.fields?.get(name),
          before.fields!.get(name),
          after.fields!.get(name),
        ),
      ]);
      return Object.fromEntries(fields.filter(([, field]) => field !== undefined));
    }
    if (stored?.elements && before?.elements && after?.elements) {
      if (stored.elements.length === before.elements.length)
        return this.#elements(
          place,
          inOrderOf(before.elements, stored.elements),
          before.elements,
          after.elements,
        );
      if (stored.elements.length > before.elements.length) this.unclear.push(place);
    }
    this.edits.push({ place, before, after, wasStored: stored !== undefined });
    return after?.value;
  }

  #elements(
    place: Place,
    stored: readonly Shape[],
    before: readonly Shape[],
    after: readonly Shape[],
  ): unknown[] {
    const origins = originsOf(before, after);
    const kept = new Set(origins);
    const added = after.filter(
      (element, at) => origins[at] === undefined && (element.fields ?? element.elements),
    );
    const addedPrint = added.map(({ print }) => print).join();
    const isAtRisk = (at: number): boolean => !kept.has(at) && hasMore(stored[at]!, before[at]!, addedPrint);
    if (added.length > 0 && before.some((_, at) => isAtRisk(at))) this.unclear.push(place);
    return after.map((element, at) => {
      // If the element at this index has nothing to pass on, it does not matter whether it was changed or replaced.
      const origin = origins[at] ?? (at < before.length && !kept.has(at) && !isAtRisk(at) ? at : -1);
      // A schema may have both sorted and changed the elements, so the caller has to check an unchanged element too.
      if (before[origin]?.print === element.print && stored[origin]!.print !== element.print)
        this.edits.push({ place: [...place, at], before: element, after: element, wasStored: true });
      return this.part([...place, at], stored[origin], before[origin], element);
    });
  }
}

/** Returns the stored elements in the order in which they were read, if a schema has only sorted them. */
function inOrderOf(read: readonly Shape[], stored: readonly Shape[]): readonly Shape[] {
  const indexes = indexBy(stored, ({ print }) => [print]);
  const sorted = read.flatMap(({ print }) => stored[indexes.get(print)?.shift() ?? -1] ?? []);
  return sorted.length === stored.length ? sorted : stored;
}

/**
 * Returns the earlier index of each element. An element is recognised as the same object, by its contents, or else by
 * fields such as an id, whose value only one element has before and after.
 */
function originsOf(before: readonly Shape[], after: readonly Shape[]): (number | undefined)[] {
  const origins: (number | undefined)[] = after.map(() => undefined);
  const taken = new Set<number>();
  const assign = (at: number, origin: number | undefined): void => {
    if (origin === undefined || origins[at] !== undefined || taken.has(origin)) return;
    origins[at] = origin;
    taken.add(origin);
  };
  const indexes = new Map(before.map(({ value }, at) => [value, at]));
  for (const [at, { value }] of after.entries())
    if (typeof value === "object") assign(at, indexes.get(value));
  for (const [at, { print }] of after.entries()) if (before[at]?.print === print) assign(at, at);
  const equals = indexBy(before, ({ print }, at) => (taken.has(at) ? [] : [print]));
  for (const [at, { print }] of after.entries())
    if (origins[at] === undefined) assign(at, equals.get(print)?.shift());
  const [earlier, later] = [indexBy(before, keysOf), indexBy(after, keysOf)];
  const candidates = after.map((element, at) => {
    const keys = origins[at] === undefined ? keysOf(element) : [];
    const unique = keys.filter((key) => earlier.get(key)?.length === 1 && later.get(key)!.length === 1);
    return [...new Set(unique.map((key) => earlier.get(key)![0]!))].filter((origin) => !taken.has(origin));
  });
  const claims = indexBy(candidates, (each) => each);
  for (const [at, [origin, rival]] of candidates.entries())
    if (origin !== undefined && rival === undefined && claims.get(origin)!.length === 1) assign(at, origin);
  return origins;
}

/** The fields that may identify an element. Different elements share flags and empty values by chance. */
function keysOf({ fields, elements }: Shape): string[] {
  return [...(fields ?? elements?.entries() ?? [])]
    .filter(([, { print }]) => !/^(true|false|null|""|\[\]|\{\})$/.test(print))
    .map(([name, { print }]) => `${JSON.stringify(name)}:${print}`);
}

function indexBy<T, K>(all: readonly T[], keysOf: (one: T, at: number) => readonly K[]): Map<K, number[]> {
  const index = new Map<K, number[]>();
  for (const [at, one] of all.entries())
    for (const key of keysOf(one, at)) {
      if (!index.has(key)) index.set(key, []);
      index.get(key)!.push(at);
    }
  return index;
}

/** Whether `stored` has a field that was not read, or further digits of a number that occurs in `print`. */
function hasMore(stored: Shape, read: Shape | undefined, print: string): boolean {
  if (read === undefined) return true;
  if (stored.value instanceof JsonText) return isRounded(stored.value.text) && print.includes(read.print);
  if (stored.fields && read.fields)
    return [...stored.fields].some(([name, field]) => hasMore(field, read.fields!.get(name), print));
  if (stored.elements && read.elements)
    return stored.elements.some((element, at) => hasMore(element, read.elements![at], print));
  return false;
}

export function partAt(shape: Shape | undefined, place: Place): Shape | undefined {
  return place.reduce<Shape | undefined>(
    (part, key) => (typeof key === "number" ? part?.elements?.[key] : part?.fields?.get(key)),
    shape,
  );
}
