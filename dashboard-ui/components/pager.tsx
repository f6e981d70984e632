import { TABLE_PAGE_SIZE } from "../../src/dashboard/shared/api.ts";
import { count } from "../values/format.ts";

/** The number of the last page of a table. */
export function lastPageOf(rows: number): number {
  return Math.max(1, Math.ceil(rows / TABLE_PAGE_SIZE));
}

/** The foot of a table with more than one page. Pages count from 1. */
export function Pager({
  page,
  rows,
  onChange,
}: {
  page: number;
  rows: number;
  onChange(page: number): void;
}) {
  const last = lastPageOf(rows);
  if (last === 1) return null;
  const turn = (button: HTMLElement, target: number): void => {
    onChange(target);
    const card = button.closest(".card");
    card?.querySelector<HTMLElement>(".scroller")?.focus({ preventScroll: true });
    card?.scrollIntoView();
  };
  const button = (label: string, target: number) => (
    <button
      type="button"
      disabled={target < 1 || target > last}
      onClick={({ currentTarget }) => turn(currentTarget, target)}
    >
      {label}
    </button>
  );
  const from = (page - 1) * TABLE_PAGE_SIZE;
  return (
    <div class="card-foot">
      {`${count(from + 1)}–${count(Math.min(rows, from + TABLE_PAGE_SIZE))} of ${count(rows)}`}
      <div class="actions">
        {button("Previous", page - 1)}
        {button("Next", page + 1)}
      </div>
    </div>
  );
}
