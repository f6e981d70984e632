import { DiskError } from "../../base/ports.ts";
import { ReadPolicy } from "../../core/access/read-policy.ts";
import type { AuthId } from "../../core/auth/auth-scheme.ts";
import { answer } from "../../history/answers/answer.ts";
import {
  type ClosingLine,
  HistoryError,
  type HistoryLine,
  type HistoryQuery,
} from "../../protocol/history.ts";
import { maintenanceOf } from "./history-maintenance.ts";
import { type HistoryFoundation, historyReaderOf } from "./history-reader-of.ts";

/** The most questions that a server answers at once. Each may hold copies of a subtree. */
export const QUERIES_MAX = 4;
/** The most memory for the copies of one question. Every client may ask, so this must not grow with the tree. */
const QUERY_BYTES_MAX = 256 * 1024 * 1024;

const RUNNING = new WeakMap<object, number>();

/** Answers a client's question. The last line says whether the answer is complete. */
export async function* answerClient(
  server: HistoryFoundation,
  query: HistoryQuery,
  ids: readonly AuthId[],
): AsyncGenerator<HistoryLine | ClosingLine, void> {
  let closing: ClosingLine = { type: "end" };
  try {
    yield* withinLimits(server, linesFor(server, query, ids));
  } catch (error) {
    if (!(error instanceof HistoryError || error instanceof DiskError)) throw error;
    closing = {
      type: "error",
      code: error instanceof HistoryError ? error.code : "UNAVAILABLE",
      message: error.message,
    };
  }
  yield closing;
}

async function* withinLimits<T>(
  { config, storage }: HistoryFoundation,
  lines: AsyncIterable<T>,
): AsyncGenerator<T> {
  if (config.admin.feedReadersMax === 0)
    throw new HistoryError(
      "UNAVAILABLE",
      "History is turned off on this server, together with the change feed",
    );
  const running = RUNNING.get(storage) ?? 0;
  if (running >= QUERIES_MAX) {
    throw new HistoryError(
      "BUSY",
      `The server is answering ${running} questions about the past, which is its limit. Try again in a moment`,
    );
  }
  RUNNING.set(storage, running + 1);
  try {
    yield* lines;
  } finally {
    RUNNING.set(storage, RUNNING.get(storage)! - 1);
  }
}

async function* linesFor(
  server: HistoryFoundation,
  query: HistoryQuery,
  ids: readonly AuthId[],
): AsyncGenerator<HistoryLine> {
  const { clock, timer } = server.ports;
  const maintenance = maintenanceOf(server);
  // If the journal cannot be written, the answer only lacks some names.
  await maintenance.saveWriters().catch(() => undefined);
  yield* answer(query, {
    machine: historyReaderOf(server),
    viewer: new ReadPolicy(() => server.parts.machine(), ids),
    findActor: await maintenance.journal.finder(),
    bytesMax: QUERY_BYTES_MAX,
    nowMs: clock.now().wallMs,
    nextTurn: () => new Promise((resolve) => timer.soon(resolve)),
  });
}
