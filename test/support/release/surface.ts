import { FOUR_LETTER_WORDS } from "../../../src/admin/four-letter-words/word-table.ts";
import { COMMAND_NAMES } from "../../../src/admin/http/command-table.ts";
import { COMMANDS } from "../../../src/cli/shell/command-table.ts";
import * as client from "../../../src/client/index.ts";
import { noEffectOptions } from "../../../src/config/schema/no-effect-options.ts";
import { allOptions } from "../../../src/config/schema.ts";
import * as protocol from "../../../src/protocol/index.ts";
import * as recipes from "../../../src/recipes/index.ts";
import * as server from "../../../src/server/index.ts";
import * as testing from "../../../src/testing/index.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { acceptedOptions } from "./options.ts";
import { programFacts } from "./programs.ts";

/** What users can rely on, as one line for each fact. A later version may add lines, but must not lose any. */
export const SURFACE: Readonly<Record<string, () => string[] | Promise<string[]>>> = {
  exports: exportedNames,
  options: acceptedOptions,
  configuration: configurationKeys,
  monitoring: routesAndWords,
  shell: shellCommands,
  programs: programFacts,
};

async function exportedNames(): Promise<string[]> {
  return [...moduleMembers(), ...(await instanceFields())];
}

/** A getter may become a field, which only an instance reveals. */
async function instanceFields(): Promise<string[]> {
  await using running = await testing.startTestServer();
  await using hold = await new recipes.Lock(await running.connect(), "/lock").acquire();
  return Object.keys(hold).map((name) => `recipes Hold#${name}`);
}

function moduleMembers(): string[] {
  return Object.entries({ client, protocol, recipes, server, testing }).flatMap(([entry, module]) =>
    Object.entries(module).flatMap(([name, value]) => [
      fact(`${entry} ${name}`, value),
      ...membersOf(value).map((member) => `${entry} ${name}${member}`),
    ]),
  );
}

/** Numbers are listed with their values, because they are error codes, exit codes and flags. */
function fact(name: string, value: unknown): string {
  return `${name}: ${typeof value === "number" ? value : typeof value}`;
}

function membersOf(value: unknown): string[] {
  if (typeof value !== "function") {
    const isTable = value instanceof Object && value.constructor === Object;
    return isTable ? Object.entries(value).map(([key, field]) => fact(`.${key}`, field)) : [];
  }
  const members = Object.getOwnPropertyNames(value).map((name) => `.${name}`);
  for (let at = value.prototype; at && at !== Object.prototype; at = Object.getPrototypeOf(at)) {
    if (at !== Error.prototype) members.push(...Object.getOwnPropertyNames(at).map((name) => `#${name}`));
  }
  return members.filter((name) => ![".length", ".name", ".prototype", "#constructor"].includes(name));
}

function configurationKeys(): string[] {
  const keys = [...allOptions(), ...noEffectOptions].flatMap(({ key, aliases = [] }) => [key, ...aliases]);
  const properties = allOptions().flatMap((option) => option.properties.map((name) => `-D${name}`));
  const config = server.configFromEntries({ dataDir: "/data", clientPort: "2181" });
  return [...keys, ...properties, ...fieldsOf(config).map((field) => `Config${field}`)];
}

/** The paths of all fields, such as `.clients.port`. */
function fieldsOf(value: unknown): string[] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return [];
  return Object.entries(value).flatMap(([key, field]) =>
    ["", ...fieldsOf(field)].map((at) => `.${key}${at}`),
  );
}

async function routesAndWords(): Promise<string[]> {
  const config = server.configFromEntries({
    dataDir: "/data",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
  });
  const running = await server.startServer(config, { disk: new MemoryDisk() });
  try {
    await running.ready();
    const facts = Object.keys(FOUR_LETTER_WORDS);
    for (const name of ["", ...COMMAND_NAMES.keys()]) {
      const response = await fetch(`http://127.0.0.1:${running.adminPort}/commands/${name}`);
      const body = await response.text();
      facts.push(`GET /commands/${name}: ${response.status}`);
      // An alias has the same fields as its command.
      if (!response.ok || COMMAND_NAMES.get(name) !== name) continue;
      facts.push(...fieldsOf(JSON.parse(body)).map((field) => `${name} ${field}`));
    }
    // Not every operating system reports these counts.
    return facts.filter((line) => !line.endsWith("file_descriptor_count"));
  } finally {
    await running.close();
  }
}

async function shellCommands(): Promise<string[]> {
  const facts: string[] = [];
  for (const { name, load } of COMMANDS) {
    const { options = { rows: [] } } = await load();
    facts.push(name, ...options.rows.map((row) => `${name} -${row.name}${row.hasValue ? " VALUE" : ""}`));
  }
  return facts;
}
