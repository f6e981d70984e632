import { InvalidQueryError } from "../../history/history-errors.ts";
import { choosePointInTime, type PointInTime } from "../../history/point-in-time.ts";
import { Int64 } from "../../protocol/int64.ts";
import { validatePath } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { ToolkitError } from "./toolkit.ts";

/** The filters of `menagerie log` and `menagerie snapshot`, as the user typed them. */
export interface FilterOptions {
  readonly path?: string;
  readonly session?: string;
  readonly from?: string;
  readonly to?: string;
}

/** Decides which operations of a log, or which znodes of a snapshot, are printed. */
export class EntryFilter {
  readonly from: PointInTime | undefined;
  readonly to: PointInTime | undefined;
  readonly #timeNotes: string[] = [];
  /** The subtree's path with a slash at its end. */
  readonly #prefix: string | undefined;
  readonly #session: Int64 | undefined;
  #hasFoundPath = false;

  /** @throws ToolkitError naming the option that is wrong */
  constructor({ path, session, from, to }: FilterOptions, nowMs: number) {
    const problem = path === undefined ? undefined : validatePath(path.replace(/(?<=[^/])\/$/, ""));
    if (problem !== undefined) throw new ToolkitError(`--path: ${problem}`, 2);
    if (session !== undefined && !/^(0x)?[\da-f]{1,16}$/i.test(session))
      throw new ToolkitError(
        `--session: "${session}" is not a session id. Write it like 0x100001d2bb50000`,
        2,
      );
    this.#prefix = path?.replace(/\/?$/, "/");
    this.#session = session === undefined ? undefined : Int64.fromHex(session);
    this.from = this.#pointInTimeOf("--from", from, nowMs);
    this.to = this.#pointInTimeOf("--to", to, nowMs);
    if (this.from && this.to && isLater(this.from, this.to))
      throw new ToolkitError(`--from ${from} is later than --to ${to}`, 2);
  }

  #pointInTimeOf(option: string, text: string | undefined, nowMs: number): PointInTime | undefined {
    if (text === undefined) return undefined;
    try {
      const { point, note } = choosePointInTime(option, text, { nowMs, changesData: false });
      if (note !== undefined) this.#timeNotes.push(`Note: ${note}.\n`);
      return point;
    } catch (error) {
      throw error instanceof InvalidQueryError ? new ToolkitError(`${option}: ${error.message}`, 2) : error;
    }
  }

  /** Names the instants that `--from` and `--to` stand for. */
  printTimes(print: (text: string) => void): void {
    for (const line of this.#timeNotes) print(line);
  }

  /** Whether one of the paths lies in the subtree. Without `--path`, this also holds for an empty list. */
  hasPath(paths: readonly (string | null)[]): boolean {
    const prefix = this.#prefix;
    const isFound = prefix === undefined || paths.some((path) => `${path}/`.startsWith(prefix));
    this.#hasFoundPath ||= isFound;
    return isFound;
  }

  /** Call it after the listing. Without it, a misspelt path looks like a subtree in which nothing has happened. */
  warnOfUnmatchedPath(print: (text: string) => void): void {
    if (this.#prefix === undefined || this.#hasFoundPath) return;
    // The other filters skip entries and whole files, in which the path may occur.
    const others = this.#session || this.from || this.to ? " together with the other filters" : "";
    print(
      `Warning: no entry matches --path${others}. A path has no wildcards, and includes its descendants.\n`,
    );
  }

  hasSession(id: Int64): boolean {
    return this.#session?.equals(id) ?? true;
  }

  /** Whether a change lies between `--from` and `--to`. Both are included. */
  hasPoint(change: { readonly zxid: Zxid; readonly timeMs: number }): boolean {
    return !(this.from && isLater(this.from, change)) && !(this.to && isLater(change, this.to));
  }
}

/** Whether `a` is known to be later than `b`. A zxid and a time cannot be compared. */
export function isLater(a: PointInTime, b: PointInTime): boolean {
  if ("zxid" in a && "zxid" in b) return a.zxid > b.zxid;
  return "timeMs" in a && "timeMs" in b && a.timeMs > b.timeMs;
}
