import { createHash } from "node:crypto";
import { structuredPatch } from "diff";
import { dataOf } from "../../../actions/znode-values.ts";
import { localTimeText } from "../../../history/point-in-time.ts";
import { hbaseFields } from "../../../monitor/applications/hbase-values.ts";
import type {
  BeforeAndAfter,
  ChangeLine,
  HistoricalZnodeJson,
  HistoryLine,
} from "../../../protocol/history.ts";
import { printableData } from "../../../tools/printable.ts";
import { hexRows } from "../../print/hex-dump.ts";
import type { Painter } from "../../print/painter.ts";
import { jsonLine } from "../../views/view-context.ts";
import type { HistoricalContext } from "./historical-context.ts";

/** Comparing can take quadratic time. After this time the whole text counts as replaced. */
const DIFF_MS_MAX = 500;
const DIFF_LINES_MAX = 200;
const LINE_CHARS_MAX = 2000;
/** How much of a binary value is compared row by row. The rows of 50 MB would take gigabytes. */
const HEX_BYTES_MAX = 1024 * 1024;
/** How much of a long line is shown before its first difference. */
const CONTEXT_CHARS = 40;
const CAUSES = { sessionEnd: "its session ended", expiry: "it expired", reconfig: "reconfig" };

/** Prints a line of a result. Notes about the result go to standard error, so that pipes get results only. */
export function printLine(
  line: HistoryLine,
  { console, paint, isJson }: HistoricalContext,
  authorName?: string,
): void {
  const isResult = line.type !== "note" && line.type !== "range" && line.type !== "hidden";
  for (const text of isJson ? [jsonLine(line)] : textOf(line, paint, authorName))
    console[isResult ? "out" : "err"](text);
}

function textOf(line: HistoryLine, paint: Painter, authorName: string | undefined): string[] {
  switch (line.type) {
    case "change":
      return [
        heading(line, paint),
        paint.dim(`  by ${author(line, authorName)}`),
        ...details(line, paint),
        "",
      ];
    case "difference":
      return [
        paint.bold(
          `${line.before === null ? "created" : line.after === null ? "deleted" : "changed"} ${line.path}`,
        ),
        ...details(line, paint),
      ];
    case "step": {
      const shown =
        line.op === "setACL"
          ? aclChange(line)
          : line.op === "setData"
            ? dataChange(line, paint)
            : details(line, paint);
      return [paint.bold(`${line.op} ${line.path}`), ...shown];
    }
    case "conflict":
    case "skipped":
      return [paint.yellow(`${line.type} ${line.path}: ${line.reason}`)];
    case "hidden":
      return [`Note: ${line.path} is left out, because you may not read it.`];
    case "note":
      return [`Note: ${line.text}.`];
    case "range": {
      const since = line.fromTime === undefined ? line.from : `${line.from} (${localTime(line.fromTime)})`;
      return [
        `Searched the transactions ${line.from === "0x0" ? "from the beginning" : `after ${since}`} up to ${line.to}.`,
      ];
    }
    case "brief":
    case "znode":
      return [line.path];
  }
}

function heading(line: ChangeLine, paint: Painter): string {
  const { time, zxid, kind, path, cause } = line;
  return `${localTime(time)}  ${paint.yellow(zxid)}  ${paint.bold(`${kind} ${path}`)}${cause ? ` (${causeText(line) ?? CAUSES[cause]})` : ""}`;
}

function causeText({ cause, sessionEnd, before }: ChangeLine): string | undefined {
  if (sessionEnd !== undefined)
    return sessionEnd === "expired" ? "its session expired" : "its session was closed";
  return cause === "expiry" && before?.mode === "container" ? "the container was empty" : undefined;
}

function author(
  { session, users = [], addresses = [], clientName }: ChangeLine,
  name: string | undefined,
): string {
  if (session === "0x0") return "the server";
  const client = clientName === undefined ? "" : `, client ${jsonLine(clientName)}`;
  const user = users.length > 0 ? `, user ${users.join(" or ")}` : "";
  return printableData(
    `${name === undefined ? "" : `${name}, `}session ${session}${client}${user}${addresses.length > 0 ? `, from ${addresses.join(" or ")}` : ""}`,
  );
}

/** A time in the local zone, in a form that `--at` accepts. */
function localTime(iso: string): string {
  return localTimeText(Date.parse(iso));
}

function details(change: BeforeAndAfter, paint: Painter): string[] {
  const lines = [
    ...fieldChange("type", change, typeText, "persistent"),
    ...aclChange(change),
    ...dataChange(change, paint),
  ];
  return lines.length === 0 && change.before && change.after ? [paint.dim("  (the same as before)")] : lines;
}

function typeText({ mode, ttlMs, stat }: HistoricalZnodeJson): string {
  return mode === "ttl"
    ? `TTL of ${ttlMs} ms`
    : mode === "ephemeral"
      ? `ephemeral of ${stat.ephemeralOwner}`
      : mode;
}

function aclChange(change: BeforeAndAfter): string[] {
  return fieldChange("ACL", change, ({ acl }) => acl.join(","), "world:anyone:cdrwa");
}

/** Shows a field if it has changed, or if a new or deleted znode has an unusual value. */
function fieldChange(
  name: string,
  { before, after }: BeforeAndAfter,
  read: (znode: HistoricalZnodeJson) => string,
  usual: string,
): string[] {
  const values = [before, after].flatMap((znode) => (znode === null ? [] : [read(znode)]));
  return values[0] === (values[1] ?? usual) ? [] : [printableData(`  ${name}: ${values.join(" -> ")}`)];
}

function dataChange({ path, before, after }: BeforeAndAfter, paint: Painter): string[] {
  const old = dataLines(path, before, after);
  const fresh = dataLines(path, after, before);
  const terminated = (lines: string[]) => lines.map((line) => `${line}\n`).join("");
  const patch = structuredPatch("", "", terminated(old), terminated(fresh), "", "", {
    context: 2,
    timeout: DIFF_MS_MAX,
  });
  const lines = patch?.hunks.flatMap((hunk) =>
    hunk.oldStart > 1 ? [`@line ${hunk.oldStart}`, ...hunk.lines] : hunk.lines,
  ) ?? [...old.map((line) => `-${line}`), ...fresh.map((line) => `+${line}`)];
  const shown = skipCommonStarts(lines.slice(0, DIFF_LINES_MAX)).map((line) => {
    const colour = line[0] === "-" ? paint.red : line[0] === "+" ? paint.green : paint.dim;
    const more = line.length > LINE_CHARS_MAX ? ` (and ${line.length - LINE_CHARS_MAX} more characters)` : "";
    return colour(`  ${line[0]} ${printableData(line.slice(1, LINE_CHARS_MAX))}${more}`);
  });
  return lines.length > shown.length
    ? [...shown, `  (and ${lines.length - shown.length} more lines; --json has all data)`]
    : shown;
}

/** Long lines are cut, so a replaced one begins near its first difference. Compact JSON is one such line. */
function skipCommonStarts(lines: readonly string[]): string[] {
  const shortened = [...lines];
  const marks = lines.map((line) => line[0]).join("");
  for (const { 0: block, index } of marks.matchAll(/-+\++/g)) {
    const removed = block.indexOf("+");
    for (let at = index; at < index + Math.min(removed, block.length - removed); at++)
      [shortened[at], shortened[at + removed]] = skipCommonStart(lines[at]!, lines[at + removed]!);
  }
  return shortened;
}

/** Each line begins with its mark, `-` or `+`. */
function skipCommonStart(old: string, fresh: string): [string, string] {
  let same = 1;
  while (same < old.length && old[same] === fresh[same]) same++;
  if (Math.max(old.length, fresh.length) <= LINE_CHARS_MAX || same < 2 * CONTEXT_CHARS) return [old, fresh];
  const start = same - CONTEXT_CHARS;
  const skipped = `(after ${start - 1} equal characters) `;
  return [`-${skipped}${old.slice(start)}`, `+${skipped}${fresh.slice(start)}`];
}

function dataLines(
  path: string,
  znode: HistoricalZnodeJson | null,
  other: HistoricalZnodeJson | null,
): string[] {
  if (znode === null) return [];
  if ("dataBase64" in znode) {
    const data = dataOf({ path, ...znode })!;
    const fields = hbaseFields(path, data);
    return fields?.length ? fields.map(([name, value]) => `${name}: ${value}`) : binaryLines(data);
  }
  if (znode.data) return znode.data.split("\n");
  return other === null ? [] : [znode.data === null ? "(null)" : "(empty)"];
}

function binaryLines(data: Uint8Array): string[] {
  const rows = hexRows(data.subarray(0, HEX_BYTES_MAX));
  const rest = data.subarray(HEX_BYTES_MAX);
  if (rest.length > 0)
    rows.push(`(${rest.length} more bytes, with SHA-256 ${createHash("sha256").update(rest).digest("hex")})`);
  return rows;
}
