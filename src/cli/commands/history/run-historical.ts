import { ActionError } from "../../../actions/action-error.ts";
import { lastDeletion } from "../../../actions/undo/last-deletion.ts";
import { sessionDeletion } from "../../../actions/undo/session-deletion.ts";
import type { Client } from "../../../client/client.ts";
import { choosePointInTime } from "../../../history/point-in-time.ts";
import { HistoryError, type HistoryQuery, lacksAuthor } from "../../../protocol/history.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { READS } from "../../views/reads.ts";
import { viewOutput } from "../../views/view-context.ts";
import { AuthorNames } from "./author-names.ts";
import { chooseDeletion } from "./choose-deletion.ts";
import { historicalClient } from "./historical-client.ts";
import type { HistoricalArgs, HistoricalContext, HistoricalOptions } from "./historical-context.ts";
import { notesAboutReach } from "./history-reach.ts";
import { printLine } from "./line-text.ts";
import { undo } from "./undo.ts";
import { type HistoryCommandName, misuse, requireValue } from "./usage.ts";

const NO_ORIGIN =
  "Note: The user and address of some sessions are unknown. Only the server that served a client knows them. It may be unreachable, have been removed, have lost its disk, or lack history.recordClients=true.";

/** Runs a historical command, for both the shell and `menagerie`. @throws what `cliErrorOf` can word */
export async function runHistorical(
  name: HistoryCommandName,
  provided: HistoricalArgs,
  context: HistoricalContext,
): Promise<void> {
  const resolved = { ...provided, options: await withChosenTimes(name, provided.options, context) };
  try {
    if (name === "history") await runHistory(resolved, context);
    else if (name === "diff") await runDiff(resolved, context);
    else if (name === "undo") await runUndo(resolved, context);
    else await runRead(name, resolved, context);
  } catch (error) {
    const isOwn = error instanceof ActionError || error instanceof HistoryError || error instanceof CliError;
    if (!isOwn || !(error.code === "PASTUNKNOWN" || (error.code === "NONODE" && name in READS))) throw error;
    const notes = await notesAboutReach(provided.args.find((arg) => arg.startsWith("/")) ?? "/", context);
    throw new CliError(
      [error.message, ...notes.map((text) => `${text}.`)].join("\n"),
      CliExit.failed,
      error.code,
    );
  }
}

/** Replaces each time with its instant, and prints that. It is read here, because the server may be in another zone. */
async function withChosenTimes(
  name: HistoryCommandName,
  options: HistoricalOptions,
  context: HistoricalContext,
): Promise<HistoricalOptions> {
  const reading = { nowMs: Date.now(), changesData: name === "undo" && !options.dryRun };
  const chosen = { ...options };
  let usesOwnClock = false;
  for (const option of ["at", "from", "to"] as const) {
    const text = options[option];
    if (text === undefined) continue;
    requireValue(option, text);
    const { point, note, isRelative } = choosePointInTime(`--${option}`, text, reading);
    if (note !== undefined) printLine({ type: "note", text: note }, context);
    if ("timeMs" in point && text !== "now") chosen[option] = new Date(point.timeMs).toISOString();
    usesOwnClock ||= isRelative;
  }
  if (usesOwnClock) await context.checkClock?.(reading);
  return chosen;
}

function runHistory({ args, options }: HistoricalArgs, context: HistoricalContext): Promise<void> {
  checkCount("history", args, 1, 1);
  const path = checkPath(args[0]!);
  const depth = options.recursive ? -1 : 0;
  const query = { queryType: "changes", path, depth, ...rangeOf(options), last: options.last } as const;
  const ifEmpty = `No changes of ${path}${depth === 0 ? " itself. Add -R for its subtree" : ""}.`;
  return printQuery(query, ifEmpty, context);
}

function runDiff({ args, options }: HistoricalArgs, context: HistoricalContext): Promise<void> {
  if (options.from === undefined) throw misuse("diff", "--from is missing");
  checkCount("diff", args, 0, 1);
  const path = checkPath(args[0] ?? "/");
  return printQuery({ queryType: "diff", path, ...rangeOf(options) }, "No differences.", context);
}

async function runUndo({ args, options }: HistoricalArgs, context: HistoricalContext): Promise<void> {
  const isRange = options.from !== undefined;
  const hasZxid = !isRange && !args[0]?.startsWith("/");
  checkCount("undo", args, 1, hasZxid ? 2 : 1);
  const path = checkPath(hasZxid ? (args[1] ?? "/") : args[0]!);
  const { deletedBy } = options;
  if (deletedBy !== undefined) {
    if (!isRange || options.txn || !/^0x[\da-f]{1,16}$/i.test(deletedBy))
      throw misuse("undo", "--deleted-by needs a session id, such as 0x100007a3c2e0001, and --from");
    const { from, to, ...choice } = await sessionDeletion(
      context.sendQuery,
      path,
      BigInt(deletedBy),
      rangeOf(options),
    );
    return undo({ queryType: "undo", path, from, to }, options, context, choice);
  }
  if (!isRange && !hasZxid && !options.txn && options.to === undefined) {
    // A run that only prints the plan needs no --yes, so a script that has inherited a terminal would wait for an answer.
    const prompt = options.dryRun || context.client === undefined ? undefined : context.prompt;
    const { from, to, ...choice } = await chooseDeletion(path, options, { ...context, prompt });
    return undo({ queryType: "undo", path, from, to }, options, context, choice);
  }
  const zxid = isRange ? undefined : hasZxid ? args[0] : (await lastDeletion(context.sendQuery, path)).zxid;
  if (!options.txn) return undo({ queryType: "undo", path, zxid, ...rangeOf(options) }, options, context);
  if (zxid === undefined) throw misuse("undo", "--txn cannot be combined with --from");
  return undo({ queryType: "undo", path, zxid, extent: "txn" }, options, context);
}

async function runRead(
  name: keyof typeof READS,
  { args, options }: HistoricalArgs,
  context: HistoricalContext,
): Promise<void> {
  const { console, isJson, outBytes, paint, signal } = context;
  const read = READS[name];
  checkCount(name, args, read.argsMin, read.argsMax);
  const path = checkPath(args[0] ?? "/");
  const depth = read.depth(options);
  const dataBytesMax = read.needsData ? undefined : 0;
  const query = { queryType: "state", path, depth, dataBytesMax, at: options.at } as const;
  // These commands only read.
  const client = (await historicalClient(query, context)) as Client;
  const view = { ...viewOutput(console, isJson, outBytes), client, paint, signal };
  view.emit(await read.show(path, options, view, args[1]));
}

async function printQuery(query: HistoryQuery, ifEmpty: string, context: HistoricalContext): Promise<void> {
  let isEmpty = true;
  let hasChange = false;
  let lacksOrigin = false;
  const names = new AuthorNames();
  if (query.queryType === "changes" && !context.isJson) await names.load(query.path, context);
  for await (const line of context.sendQuery(query)) {
    if (line.type === "range" && isEmpty && !context.isJson) context.console.out(ifEmpty);
    // After a note about a gap or an ACL, it would be wrong to say that nothing has changed.
    isEmpty = false;
    lacksOrigin ||= lacksAuthor(line);
    hasChange ||= line.type === "change";
    names.see(line);
    printLine(line, context, line.type === "change" ? names.get(line.session) : undefined);
  }
  if (query.queryType === "changes" && !hasChange && query.last !== 0)
    for (const text of await notesAboutReach(query.path, context)) printLine({ type: "note", text }, context);
  if (lacksOrigin && !context.isJson) context.console.err(NO_ORIGIN);
}

function checkCount(name: HistoryCommandName, args: readonly string[], min: number, max: number): void {
  if (args.length < min) throw misuse(name, "An argument is missing");
  if (args.length > max)
    throw misuse(name, `"${args[max]}" is one argument too many. A time with a space needs quotes`);
}

function rangeOf({ from, to }: HistoricalOptions): Pick<HistoryQuery, "from" | "to"> {
  return { from, to };
}
