import { allIn, type Origin, traitsOf } from "./value-origins.ts";
import type { Key, Shape } from "./value-shape.ts";

/** A spread and Immer copy this property. JSON and `Object.keys` ignore it, but a strict deep comparison does not. */
const MARK = Symbol("origin");

/** Follows the objects that an update's function receives: by their identity, and through a spread by a mark. */
export class Tracker {
  /** What the function receives. It has no marks unless a part below the root has hidden contents. */
  readonly value: unknown;
  readonly #byMarkOrObject = new Map<unknown, Origin>();
  readonly #markedTraits: ReadonlySet<string>;

  /** Similar objects get a mark too, because their copies would otherwise look like newly built ones. */
  constructor(root: Origin, hidden: ReadonlySet<Origin>) {
    const hides = (origin: Origin): boolean =>
      hidden.has(origin) ||
      [...(origin.parts?.values() ?? [])].some((part) => !isObject(part) && hides(part));
    const owners = allIn(root).filter((each) => each !== root && isObject(each) && hides(each));
    this.#markedTraits = new Set(owners.flatMap(({ place, read }) => traitsOf(place, read)));
    this.value = this.#track(root);
  }

  /**
   * Finds the part that this object is, or is a spread of.
   * @param inPlace the part that was in its place, for an object that the schema has put in several places
   */
  find({ value }: Shape, inPlace?: Origin): Origin | undefined {
    if (typeof value !== "object" || value === null) return undefined;
    const marked = this.#byMarkOrObject.get(Reflect.get(value, MARK));
    return marked ?? (inPlace?.read.value === value ? inPlace : this.#byMarkOrObject.get(value));
  }

  /** Returns the part's value with its marks. That is a copy if the schema has frozen it. */
  #track(origin: Origin): unknown {
    const { place, read, stored, parts } = origin;
    if (typeof read.value !== "object" || read.value === null || stored === undefined) return read.value;
    const changes = new Map<Key | symbol, unknown>();
    for (const [key, part] of parts ?? []) {
      const value = this.#track(part);
      if (!Object.is(value, part.read.value)) changes.set(key, value);
    }
    const mayBeMarked = this.#markedTraits.size > 0 && place.length > 0 && isObject(origin);
    if (mayBeMarked && traitsOf(place, read).some((trait) => this.#markedTraits.has(trait))) {
      const mark = Symbol();
      changes.set(MARK, mark);
      this.#byMarkOrObject.set(mark, origin);
    }
    const value = changes.size === 0 ? read.value : withChanges(read.value, changes);
    this.#byMarkOrObject.set(read.value, origin).set(value, origin);
    return value;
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
