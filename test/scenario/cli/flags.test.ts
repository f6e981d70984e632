// Every flag of every command has a case in flags/ that passes with the flag and fails without it.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PROGRAM } from "../../../src/cli/definitions/index.ts";
import type { CommandDefinition } from "../../../src/cli/frame/definition.ts";
import {
  type CommandCases,
  derivedCases,
  type FlagCases,
  longNamesOf,
} from "../../support/cli/flag-cases.ts";
import { type FlagServers, startFlagServers } from "../../support/cli/flag-servers.ts";
import { FlagWorld } from "../../support/cli/flag-world.ts";
import { confineToOwnPorts } from "../../support/own-ports.ts";
import { TIER } from "../../support/suites/tiers.ts";

const RUNS_CONTROLS = TIER !== "ci";
const FOLDER = join(import.meta.dirname, "flags");
const tables: FlagCases[] = [];
for (const file of readdirSync(FOLDER)) tables.push((await import(join(FOLDER, file))).default);

function commandsBelow(parent: CommandDefinition, prefix = ""): [string, CommandDefinition][] {
  return (parent.subcommands ?? []).flatMap((command) => [
    [prefix + command.name, command],
    ...commandsBelow(command, `${prefix}${command.name} `),
  ]);
}

const commands = commandsBelow(PROGRAM).map(([name, command]) => {
  const own: CommandCases = Object.assign({}, ...tables.map((table) => table[name]));
  const cases = { ...derivedCases(name, command, own), ...own };
  return { name, flags: longNamesOf(command), cases };
});

let servers: FlagServers;
let release: () => void;
beforeAll(async () => {
  release = confineToOwnPorts();
  servers = await startFlagServers();
});
afterAll(async () => {
  await servers.close();
  release();
});

test("every flag has a case, and every case has a flag", () => {
  const declared = commands.flatMap(({ name, flags }) => flags.map((flag) => `${name} ${flag}`));
  const namesOf = (name: string, cases: object) =>
    Object.keys(cases).flatMap((key) => (key.startsWith("-") ? `${name} ${key}` : []));
  const covered = commands.flatMap(({ name, cases }) => namesOf(name, cases));
  const written = tables.flatMap(Object.entries).flatMap(([name, cases]) => namesOf(name, cases));
  expect({
    withoutCase: declared.filter((each) => !covered.includes(each)),
    withoutFlag: written.filter((each) => !declared.includes(each)),
  }).toEqual({ withoutCase: [], withoutFlag: [] });
});

for (const { name, flags, cases } of commands) {
  const effective = flags.flatMap((flag) => {
    const flagCase = cases[flag as `-${string}`];
    return flagCase === undefined ? [] : [{ flag, flagCase }];
  });
  if (effective.length === 0) continue;
  describe(`menagerie ${name}`, () => {
    for (const { flag, flagCase } of effective) {
      test(flag, async () => {
        // The run without the flag tests the case, and not the product.
        if (!RUNS_CONTROLS) return new FlagWorld(servers).try(flagCase);
        // This run comes first, so that it cannot fail merely because of what the other has left behind.
        const without = new FlagWorld(servers, { command: name, flag });
        const outcome = await without.try(flagCase).then(
          () => "passes",
          () => "fails",
        );
        await new FlagWorld(servers).try(flagCase);
        expect(without.hasDropped, `the case uses ${flag}`).toBe(true);
        expect(outcome, `without ${flag}, the case`).toBe("fails");
      });
    }
  });
}
