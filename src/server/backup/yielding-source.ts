import type { Chunks } from "../../backup/format/byte-stream.ts";
import type { Source } from "../../backup/source.ts";
import type { Timer } from "../../base/ports.ts";
import { sleep } from "../timers.ts";

const CHECK_MS = 250;
/** The sum of a backup's pauses, so that a learner that never joins cannot prevent it. */
const PAUSED_MS_MAX = 60_000;
/** A paused snapshot keeps the old state of changed znodes. It continues at this size, or it could run out of memory. */
const QUEUED_BYTES_MAX = 1024 * 1024;

/** Returns a source for one backup, whose streams pause while `mustYield` is true. `paused` reports the first pause. */
export function yieldingSource(
  source: Source,
  timer: Timer,
  mustYield: () => boolean,
  paused: (limitMs: number) => void = () => {},
): Source {
  let pausedMs = 0;
  async function* yielding(chunks: Chunks, queuedBytes = () => 0): Chunks {
    const mayPause = () => pausedMs < PAUSED_MS_MAX && queuedBytes() < QUEUED_BYTES_MAX;
    for await (const chunk of chunks) {
      yield chunk;
      for (; mayPause() && mustYield(); pausedMs += CHECK_MS) {
        if (pausedMs === 0) paused(PAUSED_MS_MAX);
        await sleep(timer, CHECK_MS);
      }
    }
  }
  return {
    ...source,
    async snapshot() {
      const snapshot = await source.snapshot();
      return { ...snapshot, chunks: yielding(snapshot.chunks, snapshot.queuedBytes) };
    },
    txns: (after, through) => yielding(source.txns(after, through)),
  };
}
