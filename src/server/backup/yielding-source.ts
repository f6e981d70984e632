import type { Chunks } from "../../backup/format/byte-stream.ts";
import type { Source } from "../../backup/source.ts";
import type { Timer } from "../../base/ports.ts";
import { sleep } from "../timers.ts";

const CHECK_MS = 250;
/** The sum of a backup's pauses, so that a learner that never joins cannot prevent it. S3 uploads may idle for longer. */
const PAUSED_MS_MAX = 60_000;

/** Returns a source for one backup, whose streams pause while `mustYield` is true. */
export function yieldingSource(source: Source, timer: Timer, mustYield: () => boolean): Source {
  let pausedMs = 0;
  async function* yielding(chunks: Chunks): Chunks {
    for await (const chunk of chunks) {
      yield chunk;
      for (; pausedMs < PAUSED_MS_MAX && mustYield(); pausedMs += CHECK_MS) await sleep(timer, CHECK_MS);
    }
  }
  return {
    ...source,
    async snapshot() {
      const snapshot = await source.snapshot();
      return { ...snapshot, chunks: yielding(snapshot.chunks) };
    },
    txns: (after, through) => yielding(source.txns(after, through)),
  };
}
