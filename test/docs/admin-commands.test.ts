import { describe, expect, it } from "vitest";
import type { FourLetterWord } from "../../src/admin/four-letter-words/word.ts";
import { FOUR_LETTER_WORDS } from "../../src/admin/four-letter-words/word-table.ts";
import { ADMIN_COMMANDS } from "../../src/admin/http/command-table.ts";
import { readDocs, tableWith } from "./generated-section.ts";

const page = readDocs("reference/admin-commands.md");

describe("docs/reference/admin-commands.md", () => {
  it("has a row for every four-letter command, with its requirements", () => {
    const rows = tableWith(page, "`wchp`").map(([word, needs]) => [word, needs]);
    const args = Object.entries<FourLetterWord>(FOUR_LETTER_WORDS);
    expect(rows).toEqual(
      args.map(([name, word]) => [`\`${name}\``, word.whileNotServing === "answers" ? "nothing" : "serving"]),
    );
  });

  it("has a row for every admin command, with its aliases, method and requirements", () => {
    const rows = tableWith(page, "`system_properties`");
    const expected = Object.entries(ADMIN_COMMANDS).map(([name, command]) => [
      `\`${name}\``,
      command.aliases.map((alias) => `\`${alias}\``).join(" "),
      command.method,
      (command.needsServer ? "serving" : "nothing") + (command.requires === undefined ? "" : ", permission"),
    ]);
    expect(rows.map((cells) => cells.slice(0, 4))).toEqual(expected);
  });
});
