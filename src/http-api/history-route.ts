import type { OutgoingHttpHeaders } from "node:http";
import { pipeline } from "node:stream/promises";
import { setIdleTimeout } from "../admin/http/request-body.ts";
import { jsonLinePieces } from "../base/json-line-pieces.ts";
import { sendHistoryQuery } from "../client/feed/send-history-query.ts";
import type { ChangeEvent } from "../protocol/feed.ts";
import {
  type ChangeLine,
  type ClosingLine,
  type HistoricalZnodeJson,
  HistoryError,
  type HistoryLine,
  type HistoryQuery,
} from "../protocol/history.ts";
import type { ApiCall } from "./api-call.ts";
import { ApiError, badRequest } from "./api-error.ts";

const JSON_LINES = "application/x-ndjson";
/** A server that has to rebuild its index may be silent for minutes. */
const SILENCE_MS_MAX = 600_000;
const STATUS: Readonly<Record<HistoryError["code"], number>> = {
  BADARGUMENTS: 400,
  NOAUTH: 403,
  PASTUNKNOWN: 410,
  BUSY: 503,
  UNAVAILABLE: 503,
};

/** `GET /v1/history/:ask`: the result of a history query, as one JSON object per line. */
export function history({ request, reply, withClient }: ApiCall): Promise<void> {
  const { format, ...parameters } = request.query as { format?: unknown };
  if (format !== undefined && format !== "watch") throw badRequest('format must be "watch", or be left out.');
  const shown = format === undefined ? (line: HistoryLine) => line : inWatchFormat;
  const { ask: queryType } = request.params as { ask: string };
  const query = { path: "/", ...parameters, queryType } as HistoryQuery;
  const gone = new AbortController();
  reply.raw.once("close", () => gone.abort());
  setIdleTimeout(request.raw, SILENCE_MS_MAX);
  return withClient(async (client) => {
    const lines = sendHistoryQuery(client, query, gone.signal);
    try {
      // Read the first line before sending headers, so that an early error still gets its HTTP status.
      const first = await lines.next();
      reply.type(JSON_LINES).hijack();
      reply.raw.writeHead(200, reply.getHeaders() as OutgoingHttpHeaders);
      await pipeline(textOf(first.value, lines, shown), reply.raw);
    } catch (error) {
      if (error instanceof HistoryError) throw new ApiError(STATUS[error.code], error.code, error.message);
      if (!gone.signal.aborted) throw error;
    }
  });
}

async function* textOf(
  first: HistoryLine,
  rest: AsyncIterable<HistoryLine>,
  shown: (line: HistoryLine) => object,
): AsyncGenerator<string> {
  let closing: ClosingLine = { type: "end" };
  yield* jsonLinePieces(shown(first));
  try {
    for await (const line of rest) yield* jsonLinePieces(shown(line));
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    closing = { type: "error", code: error.code, message: error.message };
  }
  yield* jsonLinePieces(closing);
}

const KINDS: Readonly<Record<ChangeLine["kind"], ChangeEvent["kind"]>> = {
  create: "created",
  setData: "dataChanged",
  setACL: "aclChanged",
  delete: "deleted",
};

/** Rewrites a line of history with the names, times, data and Stat of `/v1/watch`. A change gets an event's fields. */
function inWatchFormat(line: HistoryLine): object {
  if (line.type === "range") return { ...line, fromTime: line.fromTime && Date.parse(line.fromTime) };
  if (line.type === "znode") return znodeOf(line);
  if (!("after" in line)) return line;
  const states = { before: line.before && znodeOf(line.before), after: line.after && znodeOf(line.after) };
  if (line.type !== "change") return { ...line, ...states };
  const { data = null, encoding = "utf8", stat = null } = states.after ?? {};
  return { ...line, kind: KINDS[line.kind], time: Date.parse(line.time), data, encoding, stat, ...states };
}

function znodeOf(znode: HistoricalZnodeJson) {
  const { dataBase64, data, stat, ...rest } = { data: null, dataBase64: undefined, ...znode };
  return {
    ...rest,
    data: dataBase64 ?? data,
    encoding: dataBase64 === undefined ? "utf8" : "base64",
    stat: { ...stat, ctime: Date.parse(stat.ctime), mtime: Date.parse(stat.mtime) },
  };
}
