import { type JobAddress, QueueJobs } from "../../../applications/jobs.ts";
import type { JobRow } from "../../../applications/types.ts";
import { amount, dueText } from "../../../applications/wording.ts";
import { wallMs } from "../../../base/real-time.ts";
import type { JobQuery } from "../../../recipes/queues/job-lookup.ts";
import { printable } from "../../../tools/printable.ts";
import { UsageError } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { dataLine } from "./dead-letters.ts";
import { READER_OPTIONS } from "./list.ts";

export interface JobsFlags extends SessionFlags, Omit<JobQuery, "limit"> {
  readonly pageSize: number;
}

export interface JobFlags extends SessionFlags {
  readonly jobKey?: string;
}

export interface RescheduleFlags extends JobFlags {
  /** In seconds. */
  readonly delay?: number;
}

/** `menagerie apps jobs`. */
export function listJobs(invocation: Invocation<JobsFlags>): Promise<number> {
  const { state, after, pageSize } = invocation.flags;
  return withJobs(invocation, async (jobs, print) => {
    const page = await jobs.list({ state, after, limit: pageSize });
    for (const job of page.jobs) print(...linesOf(job), "");
    const more = page.next === null ? "" : ` For more, add --after ${page.next}.`;
    print(page.jobs.length === 0 ? "No jobs." : `${amount(page.jobs.length, "job")}.${more}`);
    return page;
  });
}

/** `menagerie apps find`. */
export function findJob(invocation: Invocation<JobFlags>): Promise<number> {
  const address = addressOf(invocation);
  return withJobs(invocation, async (jobs, print) => {
    const job = await jobs.find(address);
    print(...linesOf(job));
    return job;
  });
}

/** `menagerie apps cancel`. */
export function cancelJob(invocation: Invocation<JobFlags>): Promise<number> {
  const address = addressOf(invocation);
  return withJobs(invocation, async (jobs, print) => {
    const id = address.id ?? (await jobs.find(address)).id;
    await jobs.cancel(id);
    print(`Cancelled ${id}.`);
    return { id };
  });
}

/** `menagerie apps reschedule`. */
export function rescheduleJob(invocation: Invocation<RescheduleFlags>): Promise<number> {
  const { jobKey, delay } = invocation.flags;
  if (jobKey === undefined || delay === undefined) throw new UsageError("Give --job-key and --delay.");
  return withJobs(invocation, async (jobs, print) => {
    const id = await jobs.reschedule(jobKey, 1000 * delay);
    print(`Rescheduled the job. Its new id is ${id}.`);
    return { id };
  });
}

function withJobs(
  invocation: Invocation<SessionFlags>,
  work: (jobs: QueueJobs, print: (...lines: string[]) => void) => Promise<object>,
): Promise<number> {
  const queue = checkPath(invocation.args[0]!);
  const run = async ({ connection, out }: SessionContext) => {
    const print = (...lines: string[]): void => {
      for (const line of lines) out(printable(line));
    };
    return { queue, ...(await work(await QueueJobs.open(connection.client, queue), print)) };
  };
  return withSession(invocation, run, READER_OPTIONS);
}

function addressOf({ args: [, id], flags: { jobKey: key } }: Invocation<JobFlags>): JobAddress {
  if ((id === undefined) === (key === undefined))
    throw new UsageError("Give either a job's id, or --job-key.");
  return { id, key };
}

function linesOf(job: JobRow): string[] {
  const { id, state, attempts, dueAtMs, worker, error, bytes } = job;
  const facts = [
    state === "finished" ? "finished, or no longer known" : state,
    worker && `in session ${worker}`,
    attempts && amount(attempts, "attempt"),
    dueAtMs !== undefined && `due ${dueText(dueAtMs, wallMs())}`,
  ];
  return [
    `${id}  ${facts.filter(Boolean).join(", ")}`,
    ...(error === undefined ? [] : [`  error: ${error}`]),
    ...(bytes === undefined ? [] : [dataLine({ ...job, bytes })]),
  ];
}
