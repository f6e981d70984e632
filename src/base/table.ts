/** How {@link formatTable} lays out its columns. */
export interface TableLayout {
  /** The indexes of the columns that are aligned to the right. */
  readonly rightAligned?: readonly number[];
}

/** Lays out rows as columns, two spaces apart. Returns one line per row, without trailing spaces. */
export function formatTable(
  rows: readonly (readonly string[])[],
  { rightAligned = [] }: TableLayout = {},
): string[] {
  const widths: number[] = [];
  for (const row of rows)
    for (const [column, cell] of row.entries()) widths[column] = Math.max(widths[column] ?? 0, cell.length);
  const pad = (cell: string, column: number): string =>
    rightAligned.includes(column) ? cell.padStart(widths[column]!) : cell.padEnd(widths[column]!);
  return rows.map((row) => row.map(pad).join("  ").trimEnd());
}
