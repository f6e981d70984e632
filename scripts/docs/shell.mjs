// The command tables of docs/reference/shell.md, from src/cli/shell/command-table.ts.

import { code, sentence, table } from "./markdown.mjs";

/** Apache's usage of `addWatch` ends with a comment, which its summary replaces here. */
const synopsis = (name, usage) => code(`${name} ${usage.split(" # ")[0]}`.trim());

function commandTable(rows) {
  return table(
    ["Command", "Description"],
    rows.map(({ name, usage, summary }) => [synopsis(name, usage), sentence(summary)]),
  );
}

export function shellSections({ COMMANDS, HISTORY_COMMANDS }) {
  const ours = COMMANDS.filter(({ origin, name }) => origin === "ours" && name !== "undo");
  return {
    apache: commandTable(COMMANDS.filter(({ origin }) => origin !== "ours")),
    additional: commandTable(ours),
    history: commandTable(
      Object.entries(HISTORY_COMMANDS).map(([name, [usage, summary]]) => ({ name, usage, summary })),
    ),
  };
}
