import { addAbortSignal, type Readable } from "node:stream";
import { BackupRejectedError } from "../backup-rejected-error.ts";
import type { Chunks } from "../format/byte-stream.ts";
import { IDLE_TIMEOUT_MS, type S3Responses } from "./s3-client.ts";
import { objectReplaced } from "./s3-errors.ts";

/** A download fails after this many consecutive attempts that bring no new byte. */
const STALLED_ATTEMPTS_MAX = 3;

type ObjectResponse = S3Responses["getObject"];

/** One object to download. */
export interface Download {
  /** The URL of the object, for messages. */
  readonly where: string;
  /** Calls GetObject with these further fields. @throws BackupRejectedError */
  readonly get: (input: { Range?: string; IfMatch?: string }) => Promise<ObjectResponse>;
  readonly signal: AbortSignal;
}

/**
 * Yields an object up to `bytesMax`, and resumes where a connection breaks: the client itself retries only until the
 * headers have arrived. If a store sends no ETag, the tags of the frames still reveal bytes of another part.
 *
 * @throws BackupRejectedError
 */
export async function* download({ where, get, signal }: Download, bytesMax = Infinity): Chunks {
  let first: Extent | undefined;
  let position = 0;
  for (let stalledAttempts = 0; ;) {
    const range = `bytes=${position}-${bytesMax === Infinity ? "" : bytesMax - 1}`;
    const response = await get({
      ...(range !== "bytes=0-" && { Range: range }),
      ...(first?.etag !== undefined && { IfMatch: first.etag }),
    });
    const extent = extentOf(response);
    const before = position;
    first ??= extent;
    const end = Math.min(bytesMax, first.objectBytes ?? Infinity);
    let problem = "the answer ended early";
    try {
      requireContinuation(first, extent, position, where);
      let offset = extent.start;
      for await (const chunk of chunksOf(response.Body, signal)) {
        // A store that ignores Range sends the whole object again.
        const fresh = chunk.subarray(position - offset, Math.min(chunk.length, end - offset));
        offset += chunk.length;
        position += fresh.length;
        if (fresh.length > 0) yield fresh;
        if (offset > end) break;
      }
      if (first.objectBytes === undefined) return;
    } catch (error) {
      if (error instanceof BackupRejectedError) throw error;
      problem = (error as Error).message;
    } finally {
      response.Body.destroy();
    }
    if (position >= end) return;
    stalledAttempts = position > before ? 0 : stalledAttempts + 1;
    if (stalledAttempts < STALLED_ATTEMPTS_MAX && !signal.aborted) continue;
    const failure = `${where}: the download was interrupted at byte ${position} (${problem})`;
    throw new BackupRejectedError("unreachable", `${failure}. Check the network, and try again`);
  }
}

/** Which object a response is from, and where in it the body starts. */
interface Extent {
  readonly etag: string | undefined;
  readonly objectBytes: number | undefined;
  readonly start: number;
}

function extentOf({ ETag: etag, ContentRange, ContentLength }: ObjectResponse): Extent {
  if (ContentRange === undefined) return { etag, objectBytes: ContentLength, start: 0 };
  const [, start, total] = /^bytes (\d+)-\d+\/(?:(\d+)|\*)$/.exec(ContentRange) ?? [];
  return { etag, objectBytes: total === undefined ? undefined : Number(total), start: Number(start) };
}

/** Not every store honours If-Match, so the response is compared as well. */
function requireContinuation(first: Extent, next: Extent, position: number, where: string): void {
  const differs = (field: "etag" | "objectBytes") =>
    first[field] !== undefined && next[field] !== undefined && first[field] !== next[field];
  if (differs("etag") || differs("objectBytes")) throw objectReplaced(where);
  if (next.start <= position) return;
  const problem = `${where}: the store did not send the range from byte ${position}`;
  throw new BackupRejectedError("unreachable", `${problem}. Check the endpoint and any proxy in front of it`);
}

/** The client's own timeout ends with the headers, and a download that hangs would stop a schedule permanently. */
async function* chunksOf(body: Readable, signal: AbortSignal): Chunks {
  const idle = setTimeout(
    () => body.destroy(new Error(`no data for ${IDLE_TIMEOUT_MS} ms`)),
    IDLE_TIMEOUT_MS,
  );
  try {
    for await (const chunk of addAbortSignal(signal, body)) {
      idle.refresh();
      yield chunk;
    }
  } finally {
    clearTimeout(idle);
  }
}
