import type { ZnodeStat } from "../../src/dashboard/shared/api.ts";

/** A znode that a viewer has read. */
export interface ViewerZnode {
  readonly path: string;
  readonly name: string;
  readonly stat: ZnodeStat;
  /** Unpacked, if the data was compressed. */
  readonly bytes: Uint8Array;
  readonly text: string;
  /** The data if it is a JSON object, and otherwise an empty object. */
  // biome-ignore lint/suspicious/noExplicitAny: the data of other programs has no type, and a viewer that throws only shows a note
  readonly json: Record<string, any>;
}

/** The znode that is being looked at. */
export interface ViewedZnode {
  readonly path: string;
  readonly children: readonly string[];
}

/** Reads with the visitor's rights. Znodes that are missing or forbidden are left out. */
export interface Reader {
  /** Reads these relative paths below `parent`. */
  read(parent: string, names: readonly string[]): Promise<ViewerZnode[]>;
  children(path: string): Promise<readonly string[]>;
}

/**
 * Text, a link to a znode, a formatted number, an age, a link to a session, or a coloured label. Cells are always shown
 * as text, and sorted by their `order` if they have one.
 */
export type Cell =
  | string
  | { readonly text: string; readonly path: string; readonly page?: "applications" }
  | { readonly text: string; readonly order: number }
  | { readonly since: number }
  | { readonly session: string | null }
  | { readonly text: string; readonly tone: "good" | "warn" | "bad" | "plain"; readonly order?: number };

/** What a viewer shows. */
export interface ViewerTable {
  readonly summary: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
  /** How many rows there would be without {@link ROWS_MAX}. */
  readonly total: number;
  /** What the table says if it has no rows, although the znodes have been recognised. */
  readonly empty?: string | undefined;
}

/** A read-only view of znodes whose layout is known. To add one, write a file like lock.ts and list it in index.ts. */
export interface ZnodeViewer {
  readonly title: string;
  /** What its table says after the last row has gone. */
  readonly empty?: string;
  /** Decides from names alone whether the viewer may apply. */
  matches(place: ViewedZnode): boolean;
  /** The time between two loads, if that is not 4 s. */
  readonly intervalMs?: number;
  /** Runs again every few seconds. A table is shown once it has had rows. */
  load(place: ViewedZnode, reader: Reader): Promise<ViewerTable>;
}

/** The most rows for which a viewer should read znodes. */
export const ROWS_MAX = 1_000;

/** The items that fit into a table. */
export function first<T>(items: readonly T[]): T[] {
  return items.slice(0, ROWS_MAX);
}

/** The state of the row at `index` of a queue that begins with its holders. */
export function queueState(index: number, holderCount: number): Cell {
  return index < holderCount
    ? { text: "Holder", tone: "good" }
    : { text: `Waiting #${index - holderCount + 1}`, tone: "plain" };
}

/** The session that a cell links to, if any. */
export function sessionOf(cell: Cell): string | null {
  return typeof cell === "object" && "session" in cell ? cell.session : null;
}

/**
 * An ephemeral znode outlasts its dead client until the session expires, so its row must not look healthy.
 * @param disconnected undefined while the servers have not answered
 */
export function markDisconnected(
  row: readonly Cell[],
  disconnected: readonly string[] | undefined,
): readonly Cell[] {
  const sessions = row.flatMap((cell) => sessionOf(cell) ?? []);
  if (!sessions.some((id) => disconnected?.includes(id) ?? true)) return row;
  return row.map((cell): Cell => {
    if (typeof cell !== "object" || !("tone" in cell)) return cell;
    if (disconnected !== undefined) return { text: `${cell.text}, disconnected`, tone: "bad" };
    return cell.tone === "good" ? { ...cell, tone: "plain" } : cell;
  });
}
