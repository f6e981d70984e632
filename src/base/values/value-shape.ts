import { inspect } from "node:util";
import { JsonText } from "./json-text.ts";

/** A record of what a value contained at one moment. It can be compared after the value was modified in place. */
export interface Shape {
  readonly value: unknown;
  /** Equal for equal contents, whatever the order of their keys. */
  readonly print: string;
  /** Whether `print` shows all of the contents. An object with only private fields may change unnoticed. */
  readonly isComplete: boolean;
  /** The fields of an object, except those that are undefined. */
  readonly fields?: ReadonlyMap<string, Shape>;
  /** The elements of an array. */
  readonly elements?: readonly Shape[];
}

export type Key = string | number;
/** The keys and indexes that lead to a part of a value. */
export type Place = readonly Key[];

/** The fields of an object, or the elements of an array. */
export function partsOf({ fields, elements }: Shape): (readonly [Key, Shape])[] {
  return [...(fields ?? elements?.entries() ?? [])];
}

export function partAt(shape: Shape | undefined, place: Place): Shape | undefined {
  return place.reduce<Shape | undefined>(
    (part, key) => (typeof key === "number" ? part?.elements?.[key] : part?.fields?.get(key)),
    shape,
  );
}

const EVERYTHING = { depth: null, maxArrayLength: null, maxStringLength: null };

export function shapeOf(value: unknown, ancestors: Set<unknown> = new Set()): Shape {
  const form = jsonFormOf(value);
  if (form instanceof JsonText) return { value, print: form.text, isComplete: true };
  if (typeof form === "string") return { value, print: JSON.stringify(form), isComplete: true };
  if (typeof form !== "object" || form === null)
    return { value, print: typeof form === "bigint" ? `${form}n` : String(form), isComplete: true };
  const kind = kindWithoutJson(form);
  if (kind !== undefined || ancestors.has(value))
    return { value, print: inspect(form, EVERYTHING), isComplete: tagOf(form) !== "Object" };
  ancestors.add(value);
  const parts = Array.isArray(form) ? elementsOf(form, ancestors) : fieldsOf(form, ancestors);
  ancestors.delete(value);
  return { value, ...parts };
}

function elementsOf(array: readonly unknown[], ancestors: Set<unknown>): Omit<Shape, "value"> {
  const elements = Array.from(array, (element) => shapeOf(element, ancestors));
  const print = `[${elements.map((element) => element.print).join()}]`;
  return { print, isComplete: elements.every(({ isComplete }) => isComplete), elements };
}

function fieldsOf(object: object, ancestors: Set<unknown>): Omit<Shape, "value"> {
  const fields = new Map<string, Shape>();
  for (const [name, field] of Object.entries(object))
    if (field !== undefined) fields.set(name, shapeOf(field, ancestors));
  const prints = Array.from(fields, ([name, { print }]) => `${JSON.stringify(name)}:${print}`);
  const isComplete = [...fields.values()].every((field) => field.isComplete);
  return { print: `{${prints.sort().join()}}`, isComplete, fields };
}

function jsonFormOf(value: unknown): unknown {
  const toJSON = (value as { toJSON?: unknown } | null | undefined)?.toJSON;
  return unboxed(typeof toJSON === "function" ? toJSON.call(value) : value);
}

/** `JSON.stringify` writes an object such as `new Number(1)` as its primitive value. */
export function unboxed(value: unknown): unknown {
  return typeof value === "object" && value !== null && BOXES.has(tagOf(value)) ? value.valueOf() : value;
}

const BOXES = new Set(["Number", "String", "Boolean", "BigInt", "Symbol"]);
/** Even with fields of their own, the contents of these are elsewhere. */
const OPAQUE = new Set(["Map", "Set", "Promise", "Error"]);

/** `instanceof` would miss the objects of another realm, such as those of Node.js under Jest. */
export const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

/** Returns the class of an object whose contents are not its fields, so that JSON would lose them. */
export function kindWithoutJson(object: object): string | undefined {
  const prototype: object | null = Object.getPrototypeOf(object);
  if (Array.isArray(object) || prototype === null || Object.getPrototypeOf(prototype) === null)
    return undefined;
  const tag = tagOf(object);
  if (OPAQUE.has(tag) || ArrayBuffer.isView(object)) return tag;
  if (Object.keys(object).length > 0) return undefined;
  return tag === "Object" ? object.constructor?.name || tag : tag;
}
