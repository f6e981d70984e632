import { listDeadLetterIds, readDeadLetters, repairDeadLetters } from "../../../applications/dead-letters.ts";
import type { DeadLetterRow, JobRow } from "../../../applications/types.ts";
import { amount, gapsOf, repairText } from "../../../applications/wording.ts";
import { ageText } from "../../../base/age-text.ts";
import { wallMs } from "../../../base/real-time.ts";
import { textStart } from "../../../base/shortened.ts";
import { printable } from "../../../tools/printable.ts";
import { CliError, CliExit, UsageError } from "../../frame/cli-error.ts";
import { commandHint } from "../../frame/command-hint.ts";
import { confirm } from "../../frame/confirmation.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { READER_OPTIONS } from "./list.ts";

export interface DeadFlags extends SessionFlags {
  readonly page: number;
  readonly pageSize: number;
}

export interface RepairFlags extends SessionFlags {
  readonly all?: boolean;
  readonly yes?: boolean;
}

/** `--json` has all of the data. */
const DATA_CHARS_MAX = 1000;

/** `menagerie apps dead`. */
export function listDeadLetters(invocation: Invocation<DeadFlags>): Promise<number> {
  const queue = checkPath(invocation.args[0]!);
  const { page, pageSize } = invocation.flags;
  const list = async ({ client, out, err }: SessionContext) => {
    const { coverage, ...result } = await readDeadLetters(client, queue, { page, pageSize });
    const { total, pages, letters } = result;
    for (const line of letters.flatMap(linesOf)) out(printable(line));
    const next = page < pages ? ` For older ones, add --page ${page + 1}.` : "";
    out(
      total === 0 ? "No dead letters." : `Page ${page} of ${pages}, ${amount(total, "dead letter")}.${next}`,
    );
    if (total > 0)
      out(printable(commandHint("To retry them", ["apps", "retry", queue, "--all"], invocation.flags)));
    for (const gap of gapsOf(coverage)) err(printable(gap));
    return { queue, ...result, isComplete: coverage.isComplete };
  };
  return withSession(invocation, list, READER_OPTIONS);
}

function linesOf(letter: DeadLetterRow): string[] {
  const { id, failedAtMs, attempts, error } = letter;
  return [
    `${id}  failed ${ageText(wallMs() - failedAtMs)} ago, after ${amount(attempts, "attempt")}`,
    `  error: ${error}`,
    dataLine(letter),
    "",
  ];
}

export function dataLine({
  bytes,
  data,
  dataBase64,
}: Pick<JobRow, "data" | "dataBase64"> & { bytes: number }): string {
  const text = data ?? dataBase64 ?? "";
  const rest = text.length > DATA_CHARS_MAX ? `… (${amount(bytes, "byte")})` : "";
  return `  data${dataBase64 === undefined ? "" : " in base64"}: ${textStart(text, DATA_CHARS_MAX)}${rest}`;
}

/** `menagerie apps retry` and `menagerie apps discard`. */
export async function repair(
  action: "retry" | "discard",
  invocation: Invocation<RepairFlags>,
): Promise<number> {
  const { flags, args } = invocation;
  const queue = checkPath(args[0]!);
  const named = [...new Set(args.slice(1))];
  if (named.length > 0 === (flags.all === true))
    throw new UsageError("Give either the ids of dead letters, or --all.");
  const prompt = await invocation.prompt();
  const work = async ({ client, connection, signal, out, emit, deferTermination }: SessionContext) => {
    // This also rejects a path that is no queue.
    const existing = await listDeadLetterIds(client, queue);
    const ids = flags.all ? existing : named;
    const known = new Set(existing);
    const unknown = ids.find((id) => !known.has(id));
    if (unknown !== undefined)
      throw new CliError(
        `${queue} has no dead letter ${unknown}. Nothing was changed.`,
        CliExit.failed,
        "NONODE",
      );
    if (action === "discard" && !flags.yes && ids.length > 0) {
      const question = printable(`Discard ${amount(ids.length, "dead letter")} of ${queue}?`);
      await confirm(prompt, question, "Nothing was discarded");
    }
    deferTermination();
    const counts = { done: 0, missing: 0 };
    try {
      await repairDeadLetters(connection.client, { queue, action, ids }, counts, signal);
    } finally {
      out(repairText(action, counts));
      emit({ queue, [action === "retry" ? "retried" : "discarded"]: counts.done, missing: counts.missing });
    }
  };
  return withSession(invocation, work, READER_OPTIONS);
}
