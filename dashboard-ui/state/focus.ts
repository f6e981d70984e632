// Lists change under the keyboard's focus. A browser drops the focus when its element is moved or removed, and the
// next Tab would then start at the top of the page.

/** Where the focus was last, outside a dialog. The title finds its card again after the page has been mounted anew. */
interface Place {
  readonly element: HTMLElement;
  readonly title: string;
  /** The index of its row in the card, or -1. */
  readonly row: number;
}

const ROWS = "tbody tr, li";

let last: Place | undefined;

function placeOf(element: HTMLElement): Place | undefined {
  const card = element.closest(".card[aria-label]");
  if (card === null) return undefined;
  const row = [...card.querySelectorAll(ROWS)].indexOf(element.closest(ROWS)!);
  return { element, title: card.ariaLabel!, row };
}

/** The row that has taken the place, or else the result. It is no link or button, so that Enter cannot act on it. */
function successorOf({ title, row }: Place): HTMLElement | null | undefined {
  const card = [...document.querySelectorAll(".card")].find(({ ariaLabel }) => ariaLabel === title);
  const rows = row < 0 ? [] : [...(card?.querySelectorAll<HTMLElement>(ROWS) ?? [])];
  return rows[row] ?? rows.at(-1) ?? card?.querySelector<HTMLElement>(".outcome, .empty");
}

function restore(): void {
  if (last === undefined || document.querySelector("dialog[open]")) return;
  const target = last.element.isConnected ? last.element : successorOf(last);
  if (!target || (document.activeElement !== document.body && document.activeElement !== target)) return;
  if (target.tabIndex < 0) target.tabIndex = -1;
  target.focus({ preventScroll: true });
  last = placeOf(target);
}

/** Keeps the focus in its row, or moves it to the next one when that is removed. */
export function keepFocus(root: Element): void {
  const isInDialog = ({ target }: Event): boolean => (target as Element).closest("dialog") !== null;
  root.addEventListener("focusin", (event) => {
    if (!isInDialog(event)) last = placeOf(event.target as HTMLElement);
  });
  // A click beside the controls drops the focus on purpose.
  addEventListener("pointerdown", (event) => {
    if (!isInDialog(event) && !last?.element.contains(event.target as Node)) last = undefined;
  });
  addEventListener("hashchange", () => (last = undefined));
  new MutationObserver(restore).observe(root, { childList: true, subtree: true });
}
