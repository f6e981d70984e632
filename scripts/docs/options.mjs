// The tables of docs/reference/configuration.md. The comment above each row of src/config/schema/ describes the option.

import { code, sentence, table } from "./markdown.mjs";

/** Which sections of the schema make up each table of the page. */
const TABLES = {
  files: ["files"],
  clients: ["clients", "throttle"],
  sessions: ["sessions"],
  requests: ["requests"],
  storage: ["storage", "backup"],
  tree: ["tree"],
  auth: ["auth", "authSwitches"],
  admin: ["admin"],
  metrics: ["metrics", "pathStats", "audit"],
  log: ["log", "logThresholds"],
  ensemble: ["ensemble", "joining", "observersPersist", "multiAddress", "quorumSasl"],
  tls: ["tls", "clientTls", "certificateIdentity", "quorumTls"],
};

/** The key, with its other spellings and, where they are not `zookeeper.<key>`, its system properties. */
function keyCell({ key, aliases = [], properties = [], isNamed }) {
  const unusual = properties.filter((property) => property !== `zookeeper.${key}` || isNamed);
  const notes = [];
  if (aliases.length > 0) notes.push(`also ${aliases.map(code).join(", ")}`);
  if (isNamed && properties.length === 0) notes.push("file only");
  if (unusual.length > 0) notes.push(`property ${unusual.map(code).join(", ")}`);
  return [code(key), ...notes].join("<br>");
}

function typeCell({ type }) {
  if (type.range === "") return type.name;
  return type.range.startsWith(type.name) || ["bool", "yes/no", "interval"].includes(type.name)
    ? type.range
    : `${type.name}: ${type.range}`;
}

/** Defaults that describe a state, and are not values that one could write in zoo.cfg. */
const NOT_LITERAL = new Set(["anything", "none", "off", "required", "unset"]);

function defaultCell(option) {
  const { defaultText, default: value, type } = option;
  if (defaultText === undefined) {
    if (value === null || String(value) === "") return type.name === "text" ? code('""') : "unset";
    if (type.name === "yes/no") return code(value ? "yes" : "no");
  }
  const text = defaultText ?? String(value);
  return /^[\w."/+-]+$/.test(text) && !NOT_LITERAL.has(defaultText) ? code(text) : text;
}

function effectNote(effect) {
  if (effect.kind === "now") return "";
  return effect.kind === "later" ? " **Not implemented.**" : ` **No effect:** ${effect.reason}.`;
}

function meaningOf({ key, meaning = "" }) {
  if (/^[A-Z`].*\.$/.test(meaning) && meaning.length < 130) return meaning;
  throw new Error(`${key} needs a comment above its row with one short sentence, not "${meaning}"`);
}

function optionTable(options) {
  return table(
    ["Key", "Value", "Default", "Description", "Since"],
    options.map((option) => [
      keyCell(option),
      typeCell(option),
      defaultCell(option),
      meaningOf(option) + effectNote(option.effect),
      option.since,
    ]),
  );
}

export function optionSections({ schema, authFamilies, noEffectOptions }) {
  const used = new Set(Object.values(TABLES).flat());
  const forgotten = Object.keys(schema).filter((section) => !used.has(section));
  if (forgotten.length > 0) throw new Error(`no table shows the sections ${forgotten.join(", ")}`);
  const tables = Object.entries(TABLES).map(([name, sections]) => [
    name,
    optionTable(sections.flatMap((section) => Object.values(schema[section]))),
  ]);
  return {
    ...Object.fromEntries(tables),
    families: table(
      ["Key", "Description", "Since"],
      authFamilies.map(({ key, meaning, since }) => [code(key), meaning, since]),
    ),
    "no-effect": table(
      ["Key", "Purpose in Apache ZooKeeper", "Why it has no effect"],
      noEffectOptions.map((option) => [
        keyCell({ ...option, properties: [] }),
        option.meaning,
        sentence(option.reason),
      ]),
    ),
  };
}
