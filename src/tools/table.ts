import { textWidth } from "./text-width.ts";

/** How {@link formatTable} lays out its columns. */
export interface TableLayout {
  /** The indexes of the columns that are aligned to the right. */
  readonly rightAligned?: readonly number[];
  /** Columns that would end beyond this width are left out, except the first. */
  readonly widthMax?: number;
}

/** Lays out rows as columns, two spaces apart, by their width on a terminal. Returns one line per row, without trailing spaces. */
export function formatTable(
  rows: readonly (readonly string[])[],
  { rightAligned = [], widthMax = Number.POSITIVE_INFINITY }: TableLayout = {},
): string[] {
  const widths: number[] = [];
  for (const row of rows)
    for (const [column, cell] of row.entries())
      widths[column] = Math.max(widths[column] ?? 0, textWidth(cell));
  let end = -2;
  const count = Math.max(1, widths.filter((width) => (end += width + 2) <= widthMax).length);
  const pad = (cell: string, column: number): string => {
    const padding = " ".repeat(widths[column]! - textWidth(cell));
    return rightAligned.includes(column) ? padding + cell : cell + padding;
  };
  return rows.map((row) => row.slice(0, count).map(pad).join("  ").trimEnd());
}
