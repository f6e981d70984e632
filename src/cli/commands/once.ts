import { wallMs } from "../../base/real-time.ts";
import type { JobRun } from "../../recipes/scheduling/job-store.ts";
import { MissedRunError } from "../../recipes/scheduling/missed-run-error.ts";
import { BEGIN, ScheduledJob, type StartedRun } from "../../recipes/scheduling/scheduled-job.ts";
import { Deadline } from "../../recipes/shared/deadline.ts";
import { printable } from "../../tools/printable.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import type { Invocation } from "../frame/definition.ts";
import { checkPath } from "../frame/path-check.ts";
import { printResult } from "../print/output.ts";
import type { CommandConnection } from "../session/connection.ts";
import { withConnection } from "../session/with-session.ts";
import { connectionTrouble, HoldExit, type HoldFlags, runHolding } from "./coordination/run-holding.ts";

/** How long a machine that skips a run may take to read its outcome. */
const LAST_RUN_MS = 5000;

/** The flags of `once`. Times are in seconds. */
export interface OnceFlags extends HoldFlags {
  readonly period: number;
  readonly offset: number;
  readonly wait: number;
  readonly last?: boolean;
  readonly skipExitCode: number;
}

/** `menagerie once`. */
export function once(invocation: Invocation<OnceFlags>): Promise<number> {
  const { args, flags, trailing } = invocation;
  const path = checkPath(args[0]!);
  if (flags.last && trailing.length > 0) throw new CliError("--last takes no command.");
  if (!flags.last && trailing.length === 0)
    throw new CliError("Name the command after --, as in: menagerie once /jobs/backup -- ./backup.sh");
  return flags.last ? printLastRun(invocation, path) : runIfFirst(invocation, path);
}

function runIfFirst(invocation: Invocation<OnceFlags>, path: string): Promise<number> {
  const { flags, output } = invocation;
  // cron starts a command by the same clock, so every machine gets the same due time, however wrong its clock is.
  const periodMs = Math.round(flags.period * 1000);
  const offsetMs = Math.round(flags.offset * 1000);
  const dueMs = Math.floor((wallMs() - offsetMs) / periodMs) * periodMs + offsetMs;
  const variables = { ...invocation.variables, MENAGERIE_DUE_TIME: new Date(dueMs).toISOString() };
  return withConnection(
    invocation,
    { sessionTimeoutMs: Math.round(flags.sessionTimeout * 1000) },
    async (connection) => {
      const { client } = connection;
      const job = new ScheduledJob(client, path, {
        // The default remembers a failing machine by its host name, whereas each run has a new process id.
        identifier: flags.id,
        onSuspended: flags.onSuspended,
        // A longer wait would let the commands of several due times pile up during an outage.
        startWithinMs: Math.min(flags.wait * 1000, periodMs),
        onError(error) {
          const isSkip = error instanceof MissedRunError && error.dueMs === dueMs && error.reason !== "clock";
          if (!isSkip) output.err(`${printable(sentenceOf(error as Error))}\n`);
        },
      });
      let run: StartedRun | undefined;
      let hasStarted = false;
      try {
        const exitCode = await runHolding(
          { ...invocation, variables },
          client,
          `the job ${path}`,
          async (signal) => {
            const result = await job[BEGIN](dueMs, new Deadline(`the run of ${path}`, { signal }), true);
            if (typeof result !== "string") return (run = result).hold;
            if (result !== "claimed") throw skipError(new MissedRunError(path, dueMs, result), connection);
            await reportFailure(job, dueMs, invocation, signal);
            explainSkip(path, invocation);
            return flags.skipExitCode;
          },
          () => {
            hasStarted = true;
            run!.confirm();
          },
        );
        if (hasStarted) await run!.end(exitCode === 0 ? "succeeded" : "failed", `exit code ${exitCode}`);
        return exitCode;
      } catch (error) {
        if (hasStarted) await run!.end("failed", error);
        throw error;
      } finally {
        // The command may be missing only on this machine.
        if (!hasStarted) run?.undo();
        await job.close();
      }
    },
  );
}

function skipError(error: MissedRunError, connection: CommandConnection): CliError {
  const cause = error.reason === "unavailable" ? connectionTrouble(connection) : undefined;
  return new CliError(
    [sentenceOf(error), ...(cause ? [cause] : [])].join("\n"),
    HoldExit.notAcquired,
    "SKIPPED",
  );
}

/** systemd and Kubernetes report the exit code of a skip as a failure. cron ignores it, but would mail any output. */
function explainSkip(path: string, { flags, variables, output }: Invocation<OnceFlags>): void {
  const code = flags.skipExitCode;
  if (code === 0 || !(variables.JOURNAL_STREAM || variables.KUBERNETES_SERVICE_HOST)) return;
  output.err(
    `This run of ${printable(path)} has already been claimed. If exit code ${code} is reported as a failure, pass --skip-exit-code 0, or give the systemd service SuccessExitStatus=${code}.\n`,
  );
}

/** Tells somebody who retries a failed run why nothing happens. */
async function reportFailure(
  job: ScheduledJob,
  dueMs: number,
  { output }: Invocation<OnceFlags>,
  signal: AbortSignal,
): Promise<void> {
  const run = await job.lastRun({ signal, deadlineMs: LAST_RUN_MS }).catch(() => undefined);
  if (run?.dueMs !== dueMs || (run.outcome !== "failed" && run.outcome !== "lost")) return;
  output.err(`${printable(`The run of ${job.path} is not repeated: ${describe(run)}`)}\n`);
}

function describe({ dueMs, outcome, identifier, error }: JobRun): string {
  return `${new Date(dueMs).toJSON()} ${outcome} on ${identifier}${error ? `: ${error}` : ""}`;
}

function printLastRun(invocation: Invocation<OnceFlags>, path: string): Promise<number> {
  return withConnection(invocation, {}, async (connection) => {
    const deadlineMs = invocation.flags.wait * 1000;
    await connection.ready(deadlineMs);
    const run = await new ScheduledJob(connection.client, path).lastRun({ deadlineMs });
    printResult(invocation, { lastRun: run ?? null }, run === undefined ? [] : [printable(describe(run))]);
    return run === undefined ? CliExit.failed : CliExit.ok;
  });
}

function sentenceOf({ message }: Error): string {
  return `${message.charAt(0).toUpperCase()}${message.slice(1)}.`;
}
