import type { Chunks } from "./format/byte-stream.ts";

/** Reports how far the current step is. The total is omitted if it is unknown. Throwing cancels the work. */
export type Progress = (step: string, done?: number, total?: number) => void;

/** Passes a stream on, and reports how many of its bytes have passed. */
export async function* counted(
  chunks: Chunks,
  step: string,
  totalBytes: number,
  progress?: Progress,
): Chunks {
  let done = 0;
  for await (const chunk of chunks) {
    done += chunk.length;
    progress?.(step, done, totalBytes);
    yield chunk;
  }
}
