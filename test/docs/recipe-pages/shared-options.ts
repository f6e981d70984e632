import { HOLD } from "../../../src/recipes/holds/hold.ts";
import { WAIT } from "../../../src/recipes/shared/deadline.ts";
import { REPORTS } from "../../../src/recipes/shared/report.ts";
import { VALUES } from "../../../src/recipes/shared/value-format.ts";
import { optionRows, tableOfOptions } from "../option-table.ts";
import type { Table } from "./tables.ts";

const ROWS = new Map(
  [
    ...optionRows("recipes/shared/deadline.ts", "WAIT", WAIT),
    ...optionRows("recipes/holds/hold.ts", "HOLD", HOLD),
    ...optionRows("recipes/shared/report.ts", "REPORTS", REPORTS),
    ...optionRows("recipes/shared/value-format.ts", "VALUES", VALUES),
  ].map((row) => [row.join(), row]),
);

/** The table of the options that the recipes' README describes for all pages. */
export const SHARED_OPTIONS = tableOfOptions([...ROWS.values()]);

/** The options of a call. A shared option gets a row only if its default or its meaning differs there. */
export function optionsOfCall([calls, file, name, schema]: Table): string {
  const rows = optionRows(`recipes/${file}.ts`, name, schema);
  const own = rows.filter((row) => !ROWS.has(row.join()));
  const shared = rows.filter((row) => !own.includes(row)).map(([option]) => option!);
  const list = `the [shared](README.md#shared-options) ${new Intl.ListFormat("en-GB").format(shared)}`;
  if (own.length === 0) return `Options of \`${calls}\`: ${list}.\n`;
  return `Options of \`${calls}\`${shared.length === 0 ? "" : `, besides ${list}`}:\n\n${tableOfOptions(own)}`;
}
