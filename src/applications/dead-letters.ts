import { isUtf8 } from "node:buffer";
import { ActionError } from "../actions/action-error.ts";
import { forEachInParallel } from "../base/concurrency.ts";
import { bufferOf } from "../base/decode-text.ts";
import type { Client } from "../client/index.ts";
import { childOf } from "../protocol/path.ts";
import { DeadLetters } from "../recipes/queues/dead-letters.ts";
import {
  DEAD_LETTER_ID,
  FAILURE,
  parseFailure,
  QUEUE_ZNODES,
  type StoredFailure,
} from "../recipes/queues/worker-layout.ts";
import { Deadline } from "../recipes/shared/deadline.ts";
import { ValueFormat } from "../recipes/shared/value-format.ts";
import { APPLICATION_LIMITS } from "./limits.ts";
import { Source, type Znode } from "./source.ts";
import type { DEAD_LETTER_ORDERS, DeadLetterPage, DeadLetterRow, RepairCounts } from "./types.ts";

export interface DeadLetterQuery {
  /** From 1. A page beyond the end has no letters. */
  readonly page: number;
  readonly pageSize: number;
  /** By default the time of the failure, newest first. */
  readonly order?: (typeof DEAD_LETTER_ORDERS)[number] | undefined;
  readonly direction?: "ascending" | "descending" | undefined;
  /** Larger data is left out. */
  readonly dataBytesMax?: number | undefined;
}

/** A failure has at most 1,000 characters. */
const FAILURE_BYTES = 1024;
const REPAIRS_MAX = 16;
const REPAIR_DEADLINE_MS = 20_000;

/**
 * The ids of a queue's dead letters, oldest first.
 * @throws ActionError if there is no queue, or its dead letters cannot be listed
 */
export async function listDeadLetterIds(client: Client, queue: string): Promise<string[]> {
  return (await list(Source.of(client), queue)).ids;
}

/** @throws ActionError as {@link listDeadLetterIds} does */
export async function readDeadLetters(
  client: Client,
  queue: string,
  query: DeadLetterQuery,
): Promise<DeadLetterPage> {
  const { page, pageSize, order = "failed", direction = "descending", dataBytesMax = Infinity } = query;
  const source = Source.of(client);
  const { dead, ids } = await list(source, queue);
  if (order === "id") ids.sort();
  if (order === "error" || order === "attempts") {
    const all = await readFailures(source, dead, ids);
    const keyOf = (id: string): string | number => all.get(id)![order];
    ids.sort((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b)));
  }
  if (direction === "descending") ids.reverse();
  const shown = ids.slice((page - 1) * pageSize, page * pageSize);
  const znodes = await source.stats(dead, shown);
  const failures = await readFailures(source, dead, [...znodes.keys()]);
  const data = await source.data([...znodes.values()].filter(({ bytes }) => bytes <= dataBytesMax));
  const letters = shown.flatMap((id): DeadLetterRow[] => {
    const znode = znodes.get(id);
    if (znode === undefined) return [];
    const { path, ctime: failedAtMs, bytes } = znode;
    return [{ id, path, failedAtMs, ...failures.get(id)!, bytes, ...dataFields(data.get(path)) }];
  });
  const pages = Math.max(1, Math.ceil(ids.length / pageSize));
  return { total: ids.length, page, pages, letters, coverage: source.coverage };
}

/**
 * Retries or discards dead letters with the queue's own operation, which is one txn for each. It stops at the first
 * failure other than a denial, which may concern only one letter, and rejects once the calls in flight have ended.
 * @param counts is updated as it goes, so that it is also right after a failure
 */
export async function repairDeadLetters(
  client: Client,
  { queue, action, ids }: { queue: string; action: "retry" | "discard"; ids: readonly string[] },
  counts: RepairCounts,
  signal?: AbortSignal,
): Promise<void> {
  const invalid = ids.find((id) => !DEAD_LETTER_ID.test(id));
  if (invalid !== undefined)
    throw new ActionError(`"${invalid}" is not the id of a dead letter, such as entry-100-0000000007-1a.`);
  const letters = new DeadLetters(client, queue, new ValueFormat({}));
  const repair = async (id: string): Promise<boolean> => {
    const deadline = new Deadline(`the ${action} of ${id}`, { deadlineMs: REPAIR_DEADLINE_MS });
    return letters.remove(id, action === "retry", deadline);
  };
  const errors: unknown[] = [];
  let denial: unknown;
  const repairUnlessStopped = async (id: string): Promise<void> => {
    if (errors.length > 0) return;
    try {
      signal?.throwIfAborted();
      counts[(await repair(id)) ? "done" : "missing"]++;
    } catch (error) {
      if ((error as { code?: string } | undefined)?.code === "NOAUTH") denial ??= error;
      else errors.push(error);
    }
  };
  await forEachInParallel(new Set(ids), repairUnlessStopped, REPAIRS_MAX);
  if (errors.length > 0) throw errors[0];
  if (denial !== undefined) throw denial;
}

async function list(source: Source, queue: string): Promise<{ dead: Znode | undefined; ids: string[] }> {
  const denied = new ActionError(`The ACLs do not allow reading the dead letters of ${queue}.`, "NOAUTH");
  const root = await source.znode(queue);
  if (root === undefined)
    throw source.hasGaps ? denied : new ActionError(`${queue} does not exist.`, "NONODE");
  const telling = Object.values(QUEUE_ZNODES).filter((name) => name !== QUEUE_ZNODES.keys);
  const parts = await source.parts(await source.firstPlace(root), telling);
  if (parts.size === 0) throw source.hasGaps ? denied : new ActionError(`${queue} is not a worker queue.`);
  const dead = parts.get(QUEUE_ZNODES.dead);
  if (dead !== undefined && dead.children > APPLICATION_LIMITS.namesMax)
    throw new ActionError(
      `${queue} has more than ${APPLICATION_LIMITS.namesMax} dead letters, too many to list.`,
    );
  const names = await source.names(dead);
  if (names === undefined || (dead === undefined && parts.has(QUEUE_ZNODES.dead))) throw denied;
  const ids = names.filter((name) => DEAD_LETTER_ID.test(name));
  if (source.hasScans) return { dead, ids };
  // An id tells when the job was added, and not when it failed.
  const znodes = await source.stats(dead, ids);
  const zxidOf = (id: string): number => znodes.get(id)?.czxid ?? 0;
  return { dead, ids: ids.sort((a, b) => zxidOf(a) - zxidOf(b)) };
}

async function readFailures(
  source: Source,
  dead: Znode | undefined,
  ids: readonly string[],
): Promise<Map<string, StoredFailure>> {
  const pathOf = (id: string): string => childOf(childOf(dead!.path, id), FAILURE);
  const data = await source.data(ids.map((id) => ({ path: pathOf(id), bytes: FAILURE_BYTES })));
  return new Map(ids.map((id) => [id, parseFailure(data.get(pathOf(id)))]));
}

export function dataFields(data: Uint8Array | undefined): Pick<DeadLetterRow, "data" | "dataBase64"> {
  if (data === undefined) return {};
  return isUtf8(data) ? { data: bufferOf(data).toString() } : { dataBase64: data.toBase64() };
}
