import type { Signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { Scroller } from "./layout.tsx";

/** The sorted column of a table. */
export interface TableSort {
  readonly column: string;
  readonly isDescending: boolean;
}

/** A table whose headings choose its order. The caller sorts the rows. Numbers start with the highest. */
export function SortedTable(props: {
  label: string;
  columns: readonly string[];
  numbersFrom?: number;
  /** The columns that cannot be sorted. */
  fixed?: readonly string[];
  sort: Signal<TableSort | undefined> | Signal<TableSort>;
  children: ComponentChildren;
}) {
  const { label, columns, numbersFrom = columns.length, sort } = props;
  const heading = (column: string, index: number) => {
    const current = sort.value?.column === column ? sort.value : undefined;
    const isDescending = current ? !current.isDescending : index >= numbersFrom;
    return (
      <th
        key={column}
        scope="col"
        class={index >= numbersFrom ? "number" : ""}
        aria-sort={current && (current.isDescending ? "descending" : "ascending")}
      >
        {props.fixed?.includes(column) ? (
          column
        ) : (
          <button type="button" onClick={() => (sort.value = { column, isDescending })}>
            {column}
          </button>
        )}
      </th>
    );
  };
  return (
    <Scroller label={`${label} table`}>
      <table class="sorted">
        <thead>
          <tr>{columns.map(heading)}</tr>
        </thead>
        <tbody>{props.children}</tbody>
      </table>
    </Scroller>
  );
}

/** Sorts rows by the value of the chosen column. Digits within text compare as numbers. */
export function sortedBy<Row>(
  rows: readonly Row[],
  sort: TableSort | undefined,
  keyOf: (row: Row, column: string) => string | number,
): readonly Row[] {
  if (sort === undefined) return rows;
  const { compare } = new Intl.Collator("en", { numeric: true });
  const keyed = rows.map((row) => ({ row, key: keyOf(row, sort.column) }));
  keyed.sort(({ key: x }, { key: y }) => {
    const difference = typeof x === "number" && typeof y === "number" ? x - y : compare(String(x), String(y));
    return sort.isDescending ? -difference : difference;
  });
  return keyed.map(({ row }) => row);
}
