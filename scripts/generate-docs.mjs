// Generates the tables of docs/reference/configuration.md from the options in src/config/schema.ts, where the comment above each
// row describes the option, and those of docs/compatibility.md from src/tools/differences/table.ts. The text around the
// tables is not generated.
//
//   node scripts/generate-docs.mjs            writes the files
//   node scripts/generate-docs.mjs --check    changes nothing; exits with code 1 if a file is out of date

import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { parseSync, Visitor } from "rolldown/utils";

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));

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

/** Adds each row's doc comment to it as `meaning`. The text is a comment because only the manual needs it. */
const commentsOfRows = {
  name: "comments-of-rows",
  setup({ onLoad }) {
    onLoad({ filter: /-options\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, "utf8");
      const { program, comments } = parseSync(path, source);
      let contents = "";
      let done = 0;
      const copyTo = (end) => {
        contents += source.slice(done, end);
        done = end;
      };
      new Visitor({
        Property({ start, value }) {
          const comment = comments.findLast(({ end }) => end <= start);
          const isInRow = start < done;
          if (
            isInRow ||
            comment?.value.startsWith("*") !== true ||
            source.slice(comment.end, start).trim() !== ""
          )
            return;
          const meaning = comment.value.replace(/\s*\n\s*\*|^\*/g, " ").trim();
          copyTo(value.start);
          contents += "{ ...(";
          copyTo(value.end);
          contents += `), meaning: ${JSON.stringify(meaning)} }`;
        },
      }).visit(program);
      copyTo(source.length);
      return { contents, loader: "ts" };
    });
  },
};

async function loadSources() {
  const { outputFiles } = await build({
    absWorkingDir: ROOT,
    stdin: {
      contents: `
        export { UNDETECTABLE } from "./src/tools/differences/difference.ts";
        export { DIFFERENCES } from "./src/tools/differences/table.ts";
        export { schema } from "./src/config/schema.ts";
        export { authFamilies } from "./src/config/schema/auth-options.ts";
        export { noEffectOptions } from "./src/config/schema/no-effect-options.ts";`,
      resolveDir: ROOT,
    },
    bundle: true,
    format: "esm",
    platform: "node",
    write: false,
    plugins: [commentsOfRows],
  });
  return import(`data:text/javascript;base64,${Buffer.from(outputFiles[0].contents).toString("base64")}`);
}

function row(cells) {
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}

function table(head, rows) {
  return [row(head), row(head.map(() => "---")), ...rows.map(row)].join("\n");
}

const code = (text) => `\`${text}\``;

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

function defaultCell(option) {
  const text = option.defaultText ?? String(option.default);
  return /^[\w."/+-]+$/.test(text) && option.defaultText !== "unset" ? code(text) : text;
}

function effectCell(effect) {
  if (effect.kind === "now") return "yes";
  if (effect.kind === "later") return `not yet: ${effect.feature}`;
  return `no: ${effect.reason}`;
}

function meaningOf({ key, meaning = "" }) {
  if (/^[A-Z`].*\.$/.test(meaning) && meaning.length < 130) return meaning;
  throw new Error(
    `${key} wants a comment above its row: one short sentence that says what it means, not "${meaning}"`,
  );
}

function optionTable(options) {
  const head = ["key", "value", "default", "meaning", "since", "class", "acts"];
  return table(
    head,
    options.map((option) => [
      keyCell(option),
      typeCell(option),
      defaultCell(option),
      meaningOf(option),
      option.since,
      option.importance,
      effectCell(option.effect),
    ]),
  );
}

function tables({ schema, authFamilies, noEffectOptions }) {
  const found = {};
  for (const [name, sections] of Object.entries(TABLES)) {
    found[name] = optionTable(sections.flatMap((section) => Object.values(schema[section])));
  }
  const used = new Set(Object.values(TABLES).flat());
  const forgotten = Object.keys(schema).filter((section) => !used.has(section));
  if (forgotten.length > 0) throw new Error(`no table shows the sections ${forgotten.join(", ")}`);
  found.families = table(
    ["key", "meaning", "since", "class", "acts"],
    authFamilies.map((family) => [
      code(family.key),
      family.meaning,
      family.since,
      family.importance,
      effectCell(family.effect),
    ]),
  );
  found["no-effect"] = table(
    ["key", "what it is in Apache", "why it does nothing here", "class"],
    noEffectOptions.map((option) => [
      keyCell({ ...option, properties: [] }),
      option.meaning,
      option.reason,
      option.importance,
    ]),
  );
  return found;
}

function differenceTables({ DIFFERENCES, UNDETECTABLE }) {
  const checkCell = (check) => (typeof check === "string" ? `*${check}*` : code(check.id));
  const found = Object.entries(DIFFERENCES).map(([name, rows]) => [
    name,
    table(
      ["case", name === "shell" ? "Apache's zkCli" : "Apache ZooKeeper", "Menagerie", "why", "check"],
      rows.map((each) => [each.case, each.apache, each.menagerie, each.why ?? "", checkCell(each.check)]),
    ),
  ]);
  const reasons = Object.entries(UNDETECTABLE).map(([name, reason]) => [checkCell(name), reason]);
  return { ...Object.fromEntries(found), undetectable: table(["check", "reason"], reasons) };
}

function fill(path, page, found) {
  const seen = new Set();
  const filled = page.replace(/<!-- table: ([\w-]+) -->[\s\S]*?<!-- end -->/g, (_all, name) => {
    if (found[name] === undefined) throw new Error(`${path} asks for an unknown table "${name}"`);
    seen.add(name);
    return `<!-- table: ${name} -->\n\n${found[name]}\n\n<!-- end -->`;
  });
  const missing = Object.keys(found).filter((name) => !seen.has(name));
  if (missing.length > 0) throw new Error(`${path} has no place for the tables ${missing.join(", ")}`);
  return filled;
}

const sources = await loadSources();
const pages = {
  "docs/reference/configuration.md": tables(sources),
  "docs/compatibility.md": differenceTables(sources),
};
for (const [path, found] of Object.entries(pages)) {
  const page = await readFile(join(ROOT, path), "utf8");
  const filled = fill(path, page, found);
  if (!process.argv.includes("--check")) {
    await writeFile(join(ROOT, path), filled);
  } else if (filled !== page) {
    console.error(`${path} is out of date: run \`node scripts/generate-docs.mjs\``);
    process.exitCode = 1;
  }
}
