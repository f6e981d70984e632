// Random documents, schemas and update functions. Each unknown field names its object, and the expected result is the
// same edit made in place on the stored document, so the oracle never has to pair objects.
import * as v from "valibot";
import { z } from "zod";
import type { Rng } from "../../src/base/ports.ts";
import { JsonText } from "../../src/base/values/json-text.ts";
import type { StandardSchema } from "../../src/base/values/standard-schema.ts";

type Host = Record<string, unknown> & { name: string; port: number };
export interface Document {
  count: number;
  active: Host[];
  spare: Host[];
  primary: Host;
  standby: Host;
  named: Record<string, Host>;
}

/** The chance of each feature in per cent. A rollout has unknown fields, and values that `catch` replaces. */
const CHANCES = {
  valibot: 50,
  nested: 40,
  defaults: 40,
  transform: 30,
  union: 20,
  class: 15,
  frozen: 10,
  catch: 30,
  sorted: 8,
  digits: 15,
  rollout: 75,
};
export type Features = Record<keyof typeof CHANCES, boolean>;

export function randomFeatures(rng: Rng): Features {
  const entries = Object.entries(CHANCES).map(([name, chance]) => [name, rng.below(100) < chance]);
  return Object.fromEntries(entries);
}

export const byName = (a: Host, b: Host): number => (a.name < b.name ? -1 : 1);

class Instance {
  constructor(fields: object) {
    Object.assign(this, fields);
  }
}

/** What differs between the two libraries. Their other functions have the same names, so Zod's types serve for both. */
const ZOD = {
  orElse: (schema: z.ZodString, value: string) => schema.default(value) as z.ZodType,
  map: (schema: z.ZodType, convert: (value: never) => unknown) =>
    schema.transform(convert as (value: unknown) => unknown) as z.ZodType,
  tier: () => z.enum(["basic", "other"]).catch("other") as z.ZodType,
};
const VALIBOT = {
  orElse: v.optional,
  map: (schema: v.GenericSchema, convert: (value: unknown) => unknown) =>
    v.pipe(schema, v.transform(convert)),
  tier: () => v.fallback(v.picklist(["basic", "other"]), "other"),
} as unknown as typeof ZOD;

export function schemaOf(has: Features): StandardSchema<Document> {
  const s = has.valibot ? (v as unknown as typeof z) : z;
  const { orElse, map, tier } = has.valibot ? VALIBOT : ZOD;
  const freeze = (schema: z.ZodType) => (has.frozen ? map(schema, Object.freeze) : schema);
  const fields = {
    name: s.string(),
    team: s.string(),
    port: s.number(),
    ...(has.nested && { tls: freeze(s.object({ on: s.boolean() })) }),
    ...(has.defaults && { zone: orElse(s.string(), "a") }),
    ...(has.transform && { timeout: s.optional(map(s.number(), (seconds: number) => seconds * 1000)) }),
    ...(has.catch && { tier: tier() }),
    ...(has.digits && { share: s.optional(s.number()) }),
  };
  const plain = has.union
    ? s.union([
        s.object({ ...fields, kind: s.literal("tcp") }),
        s.object({ ...fields, kind: s.literal("http"), url: s.string() }),
      ])
    : s.object(fields);
  const host = freeze(has.class ? map(plain, (each: object) => new Instance(each)) : plain);
  const list = freeze(has.sorted ? map(s.array(host), (all: Host[]) => all.toSorted(byName)) : s.array(host));
  const named = freeze(s.record(s.string(), host));
  const root = s.object({
    count: s.number(),
    active: list,
    spare: list,
    primary: host,
    standby: host,
    named,
  });
  return freeze(root) as StandardSchema<Document>;
}

export function randomDocument(rng: Rng, has: Features): { stored: Document; fresh: Host; name: string } {
  const pick = <T>(all: readonly T[]): T => all[rng.below(all.length)]!;
  const unknown = (name: string, owner: unknown) =>
    has.rollout && rng.below(10) < 7 && { [name]: `of ${owner}` };
  let count = 0;
  const host = (isStored: boolean): Host => {
    const id = count++;
    return {
      name: `${pick([..."abcdef"])}${id}`,
      team: pick(["ops", "web", "db"]),
      port: 1 + rng.below(5),
      ...(has.union && pick([{ kind: "tcp" }, { kind: "http", url: "/" }])),
      ...(has.nested && { tls: { on: rng.below(5) > 0, ...(isStored && unknown("cert", id)) } }),
      ...(has.defaults && pick([{}, {}, { zone: "a" }, { zone: "b" }])),
      ...(has.catch && { tier: pick(["basic", "other"]), ...(isStored && unknown("tier", id)) }),
      ...(isStored && has.transform && { timeout: 1 + rng.below(3) }),
      ...(isStored && has.digits && { share: new JsonText(`${id}.${pick(["50", "12345678901234567891"])}`) }),
      ...(isStored && unknown("secret", id)),
    };
  };
  const hosts = (least: number) => Array.from({ length: least + rng.below(3) }, () => host(true));
  const stored = {
    count: 1,
    ...unknown("owner", "the root"),
    active: hosts(2),
    spare: hosts(0),
    primary: host(true),
    standby: host(true),
    named: { x: host(true), y: host(true) },
  };
  return { stored, fresh: host(false), name: pick(stored.active).name };
}

type Copy = <T extends object>(object: T, changes: Partial<T>) => T;
/** One edit: made in place, and as the new fields of the root. */
export type Edit = readonly [(d: Document) => unknown, (d: Document, copy: Copy) => Partial<Document>];

export function editsOf(name: string, fresh: Host): Record<string, Edit> {
  const is = (host: Host) => host.name === name;
  const add = () => structuredClone(fresh);
  const take = (d: Document) => d.active.splice(d.active.findIndex(is), 1)[0]!;
  const rest = (d: Document) => d.active.filter((host) => !is(host));
  const descending = (a: Host, b: Host) => byName(b, a);
  const PORT = { port: 9 };
  const setPorts = (hosts: Host[]) => hosts.map((host) => Object.assign(host, PORT));
  const swap = (d: Document) => Object.assign(d, { primary: d.standby, standby: d.primary });
  const one = (changes: Partial<Host>): Edit => [
    (d) => Object.assign(d.active.find(is)!, changes),
    (d, copy) => ({ active: d.active.map((host) => (is(host) ? copy(host, changes) : host)) }),
  ];
  return {
    "root field": [(d) => d.count++, (d) => ({ count: d.count + 1 })],
    "edit one": one(PORT),
    rename: one({ name: "renamed" }),
    "edit all": [(d) => setPorts(d.active), (d, copy) => ({ active: d.active.map((h) => copy(h, PORT)) })],
    "edit at key": [(d) => setPorts([d.primary]), (d, copy) => ({ primary: copy(d.primary, PORT) })],
    "edit record": [
      (d) => setPorts(Object.values(d.named)),
      ({ named }, copy) => ({ named: { x: copy(named.x!, PORT), y: copy(named.y!, PORT) } }),
    ],
    filter: [take, (d) => ({ active: rest(d) })],
    append: [(d) => d.active.push(add()), (d) => ({ active: [...d.active, add()] })],
    "filter, edit": [
      (d) => [take(d), setPorts(d.active)],
      (d, copy) => ({ active: rest(d).map((host) => copy(host, PORT)) }),
    ],
    "replace element": [(d) => [take(d), d.active.push(add())], (d) => ({ active: [...rest(d), add()] })],
    "replace at key": [(d) => Object.assign(d, { primary: add() }), () => ({ primary: add() })],
    swap: [swap, (d) => ({ primary: d.standby, standby: d.primary })],
    "swap, edit": [
      (d) => setPorts([swap(d).primary]),
      (d, copy) => ({ primary: copy(d.standby, PORT), standby: d.primary }),
    ],
    move: [
      (d) => d.spare.push(take(d)),
      (d) => ({ active: rest(d), spare: [...d.spare, d.active.find(is)!] }),
    ],
    "move, edit": [
      (d) => d.spare.push(...setPorts([take(d)])),
      (d, copy) => ({ active: rest(d), spare: [...d.spare, copy(d.active.find(is)!, PORT)] }),
    ],
    "rename key": [
      ({ named }) => [Object.assign(named, { z: named.x }), delete named.x],
      ({ named: { x, ...others } }) => ({ named: { ...others, z: x! } }),
    ],
    sort: [(d) => d.active.sort(descending), (d) => ({ active: d.active.toSorted(descending) })],
    "sort, edit": [
      (d) => setPorts(d.active.sort(descending)),
      (d, copy) => ({ active: d.active.toSorted(descending).map((host) => copy(host, PORT)) }),
    ],
  };
}

const spread: Copy = (object, changes) => ({ ...object, ...changes });
const literal: Copy = (object, changes) => ({
  ...(Object.fromEntries(Object.entries(object)) as typeof object),
  ...changes,
});

function edited(document: Document, [edit]: Edit): Document {
  edit(document);
  return document;
}

/** The ways in which a program writes an update's function. */
export const STYLES: Record<string, (document: Document, edit: Edit) => Document> = {
  "in place": edited,
  spread: (d, [, fields]) => spread(d, fields(d, spread)),
  structuredClone: (d, edit) => edited(structuredClone(d), edit),
  "JSON clone": (d, edit) => edited(JSON.parse(JSON.stringify(d)), edit),
  literal: (d, [, fields]) => literal(d, fields(d, literal)),
};
