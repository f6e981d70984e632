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
const loadPause = () => import("../applications/pause.ts");

/** The Tree page asks about every znode that is opened, so it searches far only below names that promise applications. */
const PROMISING_NAME = /job|cron|schedul|servic|discover|registr|queue|dubbo/i;
const SEARCHED_MAX = { promising: 10_000, other: 200 };
const DATA_BYTES_MAX = 64 * 1024;
const DATA_CHARS_MAX = 1000;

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

export async function pauseOrResume({ validate, client }: PageCall): Promise<Responses["pause"]> {
  const { path: queue, action } = validate(ARGUMENTS.pause);
  return (await loadPause()).changePause(await client(), {
    queue,
    action,
    unnamed: "a user of the dashboard",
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
