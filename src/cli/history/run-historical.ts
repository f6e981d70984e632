import { parsePointInTime } from "../../history/point-in-time.ts";
import { HistoryError, type HistoryQuery } from "../../protocol/history.ts";
import type { CommandContext } from "../shell/command.ts";
import { CommandError, ShellExit } from "../shell/command-error.ts";
import { exportTree } from "../shell/commands/export.ts";
import { get } from "../shell/commands/get.ts";
import { ls } from "../shell/commands/ls.ts";
import { tree } from "../shell/commands/tree.ts";
import { readLevels } from "../shell/parsing/levels.ts";
import { type OptionRow, type ParsedArgs, parseOptions } from "../shell/parsing/option-parser.ts";
import { checkPath } from "../shell/parsing/path-check.ts";
import { AuthorNames } from "./author-names.ts";
import { historicalClient } from "./historical-client.ts";
import type { HistoricalContext } from "./historical-context.ts";
import { printLine } from "./line-text.ts";
import { type LongOptions, takeLongOptions } from "./long-options.ts";
import { undo } from "./undo.ts";
import { HISTORY_COMMANDS, type HistoryCommandName } from "./usage.ts";

const NO_ORIGIN =
  "Note: The user and address of some sessions are unknown. The server that serves a client records them if it has history.recordClients=true.";

/** The commands that also read the current tree. */
export const READS = { get, ls, tree, export: exportTree };

/** Runs a historical command, for both the shell and `menagerie`. @throws CommandError, or a client error */
export async function runHistorical(
  name: HistoryCommandName,
  args: readonly string[],
  context: HistoricalContext,
): Promise<void> {
  try {
    if (name === "history") await runHistory(args, context);
    else if (name === "diff") await runDiff(args, context);
    else if (name === "undo") await runUndo(args, context);
    else await runRead(name, args, context);
  } catch (error) {
    throw error instanceof HistoryError
      ? new CommandError(error.message, ShellExit.failed, error.code)
      : error;
  }
}

function runHistory(args: readonly string[], context: HistoricalContext): Promise<void> {
  const options = takeLongOptions(args, ["from", "to", "last"], ["recursive"]);
  const parsed = parse("history", options, [1, 1], [{ name: "R", description: "include the subtree" }]);
  const path = checkPath(parsed.args[0]!);
  const depth = parsed.has("R") || options.has("recursive") ? -1 : 0;
  const last = options.value("last");
  if (last !== undefined && !/^\d+$/.test(last))
    throw misuse("history", `--last needs a number, not "${last}"`);
  const query = {
    queryType: "changes",
    path,
    depth,
    ...rangeOf(options),
    last: last ? Number(last) : undefined,
  } as const;
  return printAnswer(
    query,
    `No changes of ${path}${depth === 0 ? " itself. Add -R for its subtree" : ""}.`,
    context,
  );
}

function runDiff(args: readonly string[], context: HistoricalContext): Promise<void> {
  const options = takeLongOptions(args, ["from", "to"]);
  if (!options.has("from")) throw misuse("diff", "--from is missing");
  const [path = "/"] = parse("diff", options, [0, 1]).args;
  return printAnswer(
    { queryType: "diff", path: checkPath(path), ...rangeOf(options) },
    "No differences.",
    context,
  );
}

function runUndo(args: readonly string[], context: HistoricalContext): Promise<void> {
  const options = takeLongOptions(args, ["from", "to"], ["yes", "partial", "dry-run"]);
  const isRange = options.has("from");
  const [first = "", path = isRange ? first : "/"] = parse("undo", options, [1, isRange ? 1 : 2]).args;
  if (!isRange && first.startsWith("/")) throw misuse("undo", "Specify what to undo: a zxid, or --from");
  return undo(
    { queryType: "undo", path: checkPath(path), zxid: isRange ? undefined : first, ...rangeOf(options) },
    options,
    context,
  );
}

async function runRead(
  name: keyof typeof READS,
  args: readonly string[],
  context: HistoricalContext,
): Promise<void> {
  const { console, isJson, paint, signal } = context;
  const command = READS[name];
  const options = takeLongOptions(args, ["at"]);
  // Historical states cannot be watched.
  const rows = command.options.rows.filter((row) => row.name !== "w");
  const parsed = parse(name, options, [command.argsMin, command.argsMax], rows);
  const depth = {
    get: 0,
    ls: parsed.has("R") ? -1 : 1,
    tree: readLevels(parsed.value("L")) ?? -1,
    export: -1,
  }[name];
  const dataBytesMax = name === "ls" || name === "tree" ? 0 : undefined;
  const path = checkPath(parsed.args[0] ?? "/");
  const client = await historicalClient(
    { queryType: "state", path, depth, dataBytesMax, at: pointInTimeOf(options.value("at")) },
    context,
  );
  const out = (line: string) => (isJson ? undefined : console.out(line));
  // These commands only read, and use nothing else of a context.
  const result = await command.run(parsed, { client, out, isJson, paint, signal } as CommandContext);
  if (isJson) console.out(JSON.stringify(result));
}

async function printAnswer(query: HistoryQuery, ifEmpty: string, context: HistoricalContext): Promise<void> {
  let isEmpty = true;
  let lacksOrigin = false;
  const names = new AuthorNames();
  if (query.queryType === "changes" && !context.isJson) await names.load(query.path, context);
  for await (const line of context.sendQuery(query)) {
    if (line.type === "range" && isEmpty && !context.isJson) context.console.out(ifEmpty);
    // After a note about a gap or an ACL, it would be wrong to say that nothing has changed.
    isEmpty = false;
    if (line.type === "change") lacksOrigin ||= line.session !== "0x0" && !line.addresses?.length;
    names.see(line);
    printLine(line, context, line.type === "change" ? names.get(line.session) : undefined);
  }
  if (lacksOrigin && !context.isJson) context.console.err(NO_ORIGIN);
}

function parse(
  name: HistoryCommandName,
  { rest }: LongOptions,
  [min, max]: readonly [number, number],
  rows: readonly OptionRow[] = [],
): ParsedArgs {
  let parsed: ParsedArgs;
  try {
    parsed = parseOptions(rest, { rows });
  } catch (error) {
    throw misuse(name, (error as Error).message.replace(/^org\.apache\S+ /, ""));
  }
  if (parsed.args.length < min) throw misuse(name, "An argument is missing");
  if (parsed.args.length > max)
    throw misuse(name, `"${parsed.args[max]}" is one argument too many. A time with a space needs quotes`);
  return parsed;
}

function misuse(name: HistoryCommandName, problem: string): CommandError {
  return new CommandError(`${problem}\nUsage: ${name} ${HISTORY_COMMANDS[name][0]}`);
}

function rangeOf(options: LongOptions): Pick<HistoryQuery, "from" | "to"> {
  return { from: pointInTimeOf(options.value("from")), to: pointInTimeOf(options.value("to")) };
}

/** A time is read here, because the server may be in another time zone. */
function pointInTimeOf(text: string | undefined): string | undefined {
  if (text === undefined || text === "now") return text;
  const point = parsePointInTime(text, Date.now());
  return "zxid" in point ? text : new Date(point.timeMs).toISOString();
}
