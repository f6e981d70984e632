// The tables of docs/reference/admin-commands.md. The comment above each row of the two command tables in src/admin/
// describes the command.

import { code, table } from "./markdown.mjs";

function descriptionOf(name, { meaning }) {
  if (meaning === undefined) throw new Error(`the command ${name} needs a doc comment above its row`);
  return meaning;
}

function requirements(needsServer, needsPermission) {
  return (needsServer ? "serving" : "nothing") + (needsPermission ? ", permission" : "");
}

export function adminCommandSections({ FOUR_LETTER_WORDS, ADMIN_COMMANDS }) {
  return {
    "four-letter": table(
      ["Command", "Requires", "Result"],
      Object.entries(FOUR_LETTER_WORDS).map(([name, word]) => [
        code(name),
        requirements(word.whileNotServing !== "responds", false),
        descriptionOf(name, word),
      ]),
    ),
    http: table(
      ["Command", "Aliases", "Method", "Requires", "Result"],
      Object.entries(ADMIN_COMMANDS).map(([name, command]) => [
        code(name),
        command.aliases.map(code).join(" "),
        command.method,
        requirements(command.needsServer, command.requires !== undefined),
        descriptionOf(name, command),
      ]),
    ),
  };
}
