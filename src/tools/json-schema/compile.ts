// The validator meets a schema's faults only when a value leads it there, and ignores some. This file finds them first.

import { type Schema, type SchemaDraft, Validator } from "@cfworker/json-schema";
import { type Compiled, pointerOf, violationOf } from "./violation.ts";

export type { Compiled };

export class UnusableSchema extends Error {
  readonly field: readonly string[] | undefined;

  constructor(message: string, field?: readonly string[]) {
    super(message);
    this.field = field;
  }
}

/** By the path of `$schema`. Draft 7 only adds keywords to draft 6. */
const DRAFTS: ReadonlyMap<string, SchemaDraft> = new Map([
  ["draft-04/schema", "4"],
  ["draft-06/schema", "7"],
  ["draft-07/schema", "7"],
  ["draft/2019-09/schema", "2019-09"],
  ["draft/2020-12/schema", "2020-12"],
  ["schema", "2020-12"],
]);
/** The base for relative references. Nothing is ever fetched from it. */
const BASE = "https://schema.invalid/document";

const words = (text: string): string[] => text.split(" ");
const REFERENCES = words("$ref $dynamicRef $recursiveRef");
const SUBSCHEMAS = words(
  "additionalItems additionalProperties contains else if not propertyNames then unevaluatedItems unevaluatedProperties",
);
const LISTS = words("allOf anyOf oneOf prefixItems");
const MAPS = words("$defs definitions dependencies dependentSchemas patternProperties properties");
const TYPE = { enum: words("array boolean integer null number object string") };
const NAMES = { type: "array", items: { type: "string" } } as const;

/** What the keywords of one schema must look like, without its subschemas. Unknown keywords are allowed. */
function shapeOf(draft: SchemaDraft): Compiled {
  const shapes: [string[], Schema][] = [
    [[...REFERENCES, "pattern", "format"], { type: "string" }],
    [LISTS, { type: "array", minItems: 1 }],
    [MAPS, { type: "object" }],
    [["type"], { anyOf: [TYPE, { type: "array", items: TYPE }] }],
    [["enum"], { type: "array" }],
    [["required"], NAMES],
    [["dependentRequired"], { type: "object", additionalProperties: NAMES }],
    [["uniqueItems"], { type: "boolean" }],
    [["minimum", "maximum"], { type: "number" }],
    [["exclusiveMinimum", "exclusiveMaximum"], { type: draft === "4" ? "boolean" : "number" }],
    [["multipleOf"], { type: "number", exclusiveMinimum: 0 }],
    [
      words("Length Items Properties Contains").flatMap((what) => [`min${what}`, `max${what}`]),
      { type: "integer", minimum: 0 },
    ],
  ];
  const properties = Object.fromEntries(
    shapes.flatMap(([names, shape]) => names.map((name) => [name, shape])),
  );
  const schema: Schema = { type: ["object", "boolean"], properties };
  return { schema, validator: new Validator(schema) };
}

/** @throws {@link UnusableSchema}, or an error of the validator */
export function compile(json: unknown): Compiled {
  const draft = draftOf(json);
  const shape = shapeOf(draft);
  const seen = new Set<unknown>();
  const references: { from: Schema; target: string; field: string[] }[] = [];
  const visit = (node: unknown, at: readonly string[]): void => {
    if (seen.has(node)) return;
    const fault = violationOf(shape, node, "it", at);
    if (fault !== undefined) throw new UnusableSchema(fault.reason, fault.field);
    seen.add(node);
    const schema = node as Schema;
    if (typeof schema === "boolean") return;
    // The validator gets the draft as an option, because it knows fewer spellings.
    if (at.length === 0 || draftOf(schema, at) === draft) delete schema.$schema;
    if (schema.pattern !== undefined) checkPattern(schema.pattern, [...at, "pattern"]);
    for (const key of Object.keys(schema.patternProperties ?? {}))
      checkPattern(key, [...at, "patternProperties", key]);
    for (const name of REFERENCES)
      if (name in schema) references.push({ from: schema, target: schema[name], field: [...at, name] });
    for (const [steps, subschema] of subschemasOf(schema)) visit(subschema, [...at, ...steps]);
  };
  visit(json, []);
  const schema = json as Schema;
  const validator = new Validator(schema, {
    defaultDraft: draft,
    retrievalURI: BASE,
    regExp: cachedRegExps(),
  });
  const links = new Map<Schema, Link>();
  // A target may lie below an unknown keyword, and add further references.
  for (const { from, target, field } of references) {
    const found = validator.resolve(target, from);
    if (found === undefined)
      throw new UnusableSchema(
        `${pointerOf(field)} refers to ${JSON.stringify(target)}, which is not in this document. Nothing is fetched, so bundle it into the schema`,
        field,
      );
    visit(found, field);
    if (field.at(-1) === "$ref") links.set(from, { to: found, field });
  }
  checkCycles(links);
  // This overflows the stack if the root refers to itself through a keyword such as allOf.
  validator.is(null);
  return { schema, validator };
}

interface Link {
  readonly to: Schema;
  readonly field: readonly string[];
}

/** A value that reached a cycle of references would overflow the stack, and be blamed for it. */
function checkCycles(links: ReadonlyMap<Schema, Link>): void {
  const reachedFrom = new Map<Link, Link>();
  for (const first of links.values()) {
    let link: Link | undefined = first;
    for (; link !== undefined && !reachedFrom.has(link); link = links.get(link.to))
      reachedFrom.set(link, first);
    if (link !== undefined && reachedFrom.get(link) === first)
      throw new UnusableSchema(`${pointerOf(link.field)} leads only back to itself`, link.field);
  }
}

function draftOf(json: unknown, at: readonly string[] = []): SchemaDraft {
  const { $schema: uri = "https://json-schema.org/schema" } = Object(json);
  const draft = DRAFTS.get(/^https?:\/\/json-schema\.org\/([^#]*)#?$/.exec(String(uri))?.[1] ?? "");
  if (draft !== undefined) return draft;
  const field = [...at, "$schema"];
  throw new UnusableSchema(`${pointerOf(field)} must name draft 4, 6, 7, 2019-09 or 2020-12`, field);
}

function* subschemasOf(schema: Exclude<Schema, boolean>): Iterable<[string[], unknown]> {
  const isTuple = Array.isArray(schema.items);
  for (const name of isTuple ? SUBSCHEMAS : [...SUBSCHEMAS, "items"])
    if (name in schema) yield [[name], schema[name]];
  for (const name of [...LISTS, ...MAPS, ...(isTuple ? ["items"] : [])])
    for (const [key, member] of Object.entries(schema[name] ?? {}))
      if (name !== "dependencies" || !Array.isArray(member)) yield [[name, key], member];
}

function checkPattern(pattern: string, field: readonly string[]): void {
  try {
    regExpOf(pattern);
  } catch {
    throw new UnusableSchema(`${pointerOf(field)} must be a regular expression of JavaScript`, field);
  }
}

/** Many schemas have escapes such as `\_`, which only the syntax without the Unicode flag allows. */
function regExpOf(pattern: string): RegExp {
  try {
    return new RegExp(pattern, "u");
  } catch {
    return new RegExp(pattern);
  }
}

function cachedRegExps(): (pattern: string) => RegExp {
  const known = new Map<string, RegExp>();
  return (pattern) => known.get(pattern) ?? known.set(pattern, regExpOf(pattern)).get(pattern)!;
}
