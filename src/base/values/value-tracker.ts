import { allIn, type Origin, traitsOf } from "./value-origins.ts";
import type { Key, Shape } from "./value-shape.ts";

/**
 * The key of each object's mark. A spread and Immer copy that property. JSON and `Object.keys` ignore it, but a strict
 * deep comparison does not. The keys differ, so that an object that is merged from several has all their marks.
 */
const marks = new WeakMap<object, symbol>();

/** Follows the objects that an update's function receives: by their identity, and through a spread by a mark. */
export class Tracker {
  /** What the function receives. It has no marks unless a part below the root has hidden contents. */
  readonly value: unknown;
  readonly #byMarkOrObject = new Map<unknown, Origin>();
  /** The objects that the schema has supplied for different stored values, as a constant fallback is. */
  readonly #ambiguous = new Set<unknown>();
  /** The objects with hidden contents, not counting those of the objects within them. */
  readonly #owners: ReadonlySet<Origin>;
  readonly #markedTraits: ReadonlySet<string>;

  /** Similar objects get a mark too, because their copies would otherwise look like newly built ones. */
  constructor(root: Origin, hidden: ReadonlySet<Origin>) {
    const hides = (origin: Origin): boolean =>
      hidden.has(origin) ||
      [...(origin.parts?.values() ?? [])].some((part) => !isObject(part) && hides(part));
    this.#owners = new Set(allIn(root).filter((each) => isObject(each) && hides(each)));
    const below = [...this.#owners].filter((each) => each !== root);
    this.#markedTraits = new Set(below.flatMap(({ place, read }) => traitsOf(place, read)));
    this.value = this.#track(root);
  }

  /**
   * Finds the part that this object is, or is a spread of. It finds none if the hidden contents of several could be meant.
   * @param inPlace the part that was in its place, for an object that the schema has put in several places
   */
  find({ value }: Shape, inPlace?: Origin): Origin | undefined {
    if (typeof value !== "object" || value === null) return undefined;
    const found = [...Object.getOwnPropertySymbols(value), value].flatMap(
      (key) => this.#byMarkOrObject.get(key) ?? [],
    );
    const owners = new Set(found.filter((each) => this.#owners.has(each)));
    if (owners.size > 1) return undefined;
    const [origin = found.at(-1)] = owners;
    if (inPlace?.read.value === (origin?.read.value ?? value)) return inPlace;
    return this.#ambiguous.has(origin?.read.value) ? undefined : origin;
  }

  /** Returns the part's value with its marks. That is a copy if the schema has frozen it. */
  #track(origin: Origin): unknown {
    const { read, stored, parts } = origin;
    if (typeof read.value !== "object" || read.value === null || stored === undefined) return read.value;
    const changes = new Map<Key | symbol, unknown>();
    for (const [key, part] of parts ?? []) {
      const value = this.#track(part);
      if (!Object.is(value, part.read.value)) changes.set(key, value);
    }
    if (this.#needsMark(origin)) {
      const mark = marks.getOrInsertComputed(read.value, () => Symbol("origin"));
      changes.set(mark, true);
      this.#byMarkOrObject.set(mark, origin);
    }
    const earlier = this.#byMarkOrObject.get(read.value);
    if (earlier !== undefined && earlier.stored!.print !== stored.print) this.#ambiguous.add(read.value);
    const value = changes.size === 0 ? read.value : withChanges(read.value, changes);
    this.#byMarkOrObject.set(read.value, origin).set(value, origin);
    return value;
  }

  /** The root is known by its place. It needs a mark only so that a part that is spread into it does not replace it. */
  #needsMark(origin: Origin): boolean {
    const { place, read } = origin;
    if (this.#markedTraits.size === 0 || !isObject(origin)) return false;
    if (place.length === 0) return this.#owners.has(origin);
    return traitsOf(place, read).some((trait) => this.#markedTraits.has(trait));
  }
}

const isObject = ({ read, parts }: Origin): boolean => read.fields !== undefined && parts !== undefined;

function withChanges(object: object, changes: ReadonlyMap<Key | symbol, unknown>): object {
  const isArray = Array.isArray(object);
  // A copy of an instance would lack its private fields, so a frozen one stays unmarked.
  const prototype: object | null = Object.getPrototypeOf(object);
  const isPlain = isArray || prototype === null || Object.getPrototypeOf(prototype) === null;
  const needsCopy = isPlain && Object.isFrozen(object);
  const target = !needsCopy ? object : isArray ? [...object] : { ...object };
  for (const [key, value] of changes) Reflect.set(target, key, value);
  return needsCopy ? Object.freeze(target) : target;
}
