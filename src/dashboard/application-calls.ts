import { ActionError } from "../actions/action-error.ts";
import type { JobRow } from "../applications/types.ts";
import { parseDuration } from "../base/duration.ts";
import { textStart } from "../base/shortened.ts";
import type { Client } from "../client/index.ts";
import { nameOf } from "../protocol/path.ts";
import { ARGUMENTS } from "./call-arguments.ts";
import { CallRejectedError, failureOf } from "./failure.ts";
import type { PageCall } from "./services.ts";
import { type Pieces, type Responses, TABLE_PAGE_SIZE } from "./shared/api.ts";

// These load recipes, which the other pages do not need.
const loadSearch = () => import("../applications/search.ts");
const loadDeadLetters = () => import("../applications/dead-letters.ts");
const openJobs = async (client: Client, queue: string) =>
  (await import("../applications/jobs.ts")).QueueJobs.open(client, queue);
const loadPause = () => import("../applications/pause.ts");

/** The Tree page asks about every znode that is opened, so it searches far only below names that promise applications. */
const PROMISING_NAME = /job|cron|schedul|servic|discover|registr|queue|dubbo/i;
const SEARCHED_MAX = { promising: 10_000, other: 200 };
const DATA_BYTES_MAX = 64 * 1024;
const DATA_CHARS_MAX = 1000;
/** Each job of a page is read whole, and may have a megabyte. */
const JOBS_PAGE_SIZE = 20;
const JOB_CHARS_MAX = 300;
const DELAY_MS_MAX = 1e12;

export async function* searchOfPage(call: PageCall, client: Client): AsyncIterable<Pieces["applications"]> {
  const { path, ...thresholds } = call.validate(ARGUMENTS.applications);
  yield* call.limitReadings((await loadSearch()).searchApplications(client, path, { thresholds }));
}

export function readApplicationsAt(call: PageCall): Promise<Responses["applicationsAt"]> {
  const { path, ...thresholds } = call.validate(ARGUMENTS.applications);
  const searchedMax = SEARCHED_MAX[PROMISING_NAME.test(nameOf(path)) ? "promising" : "other"];
  return limited(call, async (client) =>
    (await loadSearch()).readApplicationsAt(client, path, searchedMax, thresholds),
  );
}

export function readDeadLetters(call: PageCall): Promise<Responses["deadLetters"]> {
  const { path, ...query } = call.validate(ARGUMENTS.deadLetters);
  return limited(call, async (client) => {
    const limits = { pageSize: TABLE_PAGE_SIZE, dataBytesMax: DATA_BYTES_MAX };
    const page = await (await loadDeadLetters()).readDeadLetters(client, path, { ...query, ...limits });
    const letters = page.letters.map(({ dataBase64: _, ...letter }) =>
      letter.data === undefined ? letter : { ...letter, data: textStart(letter.data, DATA_CHARS_MAX) },
    );
    return { ...page, letters };
  });
}

export function readDeadLetterIds(call: PageCall): Promise<Responses["deadLetterIds"]> {
  const { path } = call.validate(ARGUMENTS.path);
  return limited(call, async (client) => (await loadDeadLetters()).listDeadLetterIds(client, path));
}

export async function repairDeadLetters({ validate, client }: PageCall): Promise<Responses["repair"]> {
  const { path: queue, action, ids } = validate(ARGUMENTS.repair);
  const counts = { done: 0, missing: 0 };
  try {
    await (await loadDeadLetters()).repairDeadLetters(await client(), { queue, action, ids }, counts);
    return counts;
  } catch (error) {
    const failure = failureOf(error);
    if (failure === undefined || error instanceof CallRejectedError) throw error;
    return { ...counts, failure };
  }
}

export function findJob(call: PageCall): Promise<Responses["job"]> {
  const { path, ...address } = call.validate(ARGUMENTS.job);
  return limited(call, async (client) => previewOf(await (await openJobs(client, path)).find(address)));
}

export function listJobs(call: PageCall): Promise<Responses["jobs"]> {
  const { path, ...query } = call.validate(ARGUMENTS.jobs);
  return limited(call, async (client) => {
    const { jobs, next } = await (await openJobs(client, path)).list({ ...query, limit: JOBS_PAGE_SIZE });
    return { jobs: jobs.map(previewOf), next };
  });
}

export async function cancelJob({ validate, client }: PageCall): Promise<Responses["cancelJob"]> {
  const { path, id } = validate(ARGUMENTS.cancelJob);
  await (await openJobs(await client(), path)).cancel(id);
  return null;
}

export async function rescheduleJob({ validate, client }: PageCall): Promise<Responses["rescheduleJob"]> {
  const { path, id, key, delay } = validate(ARGUMENTS.rescheduleJob);
  const delayMs = parseDuration(delay, 1000) ?? Number.NaN;
  if (!(delayMs >= 0 && delayMs <= DELAY_MS_MAX))
    throw new ActionError("Write a delay of up to 30 years, such as 0, 30s, 5m or 2h.");
  return { id: await (await openJobs(await client(), path)).reschedule(key, delayMs, id) };
}

function previewOf({ dataBase64: _, data, ...job }: JobRow): JobRow {
  return { ...job, data: data && data.length > JOB_CHARS_MAX ? `${textStart(data, JOB_CHARS_MAX)}…` : data };
}

export async function pauseOrResume({ validate, client, operator }: PageCall): Promise<Responses["pause"]> {
  const { path: queue, action, shown } = validate(ARGUMENTS.pause);
  return (await loadPause()).changePause(await client(), {
    queue,
    action,
    shown,
    unnamed: "a user of the dashboard",
    // A session may also have the certificate of a standalone dashboard, which is not its visitor's.
    isConfirmed: ({ scheme, user }) =>
      operator?.isVerified === true && (scheme === "sasl" || user === operator.user),
  });
}

async function limited<T>(call: PageCall, read: (client: Client) => Promise<T>): Promise<T> {
  const reading = async function* (): AsyncIterable<T> {
    yield await read(await call.client());
  };
  let result: T | undefined;
  for await (const value of call.limitReadings(reading())) result = value;
  return result!;
}
