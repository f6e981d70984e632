import { memoryLimits, readText } from "../../base/memory-limits.ts";
import { ownFile } from "../../base/own-file.ts";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import { obstacleToReserving } from "../../base/thread-reservation.ts";
import { CliExit } from "../frame/cli-error.ts";
import { type GuardedCommand, memoryCheck } from "./memory-check.ts";
import { isGuarded, SMALL_BYTES } from "./memory-verdict.ts";

/** With more room than this and four copies of the command's memory, no single step reaches the limit. */
const AMPLE_BYTES = 2 * 1024 ** 3;
/** The thread takes about 10 MiB, which must not itself cause the shortage. */
const THREAD_ROOM_BYTES = 40 * 1024 ** 2;
const PAUSE_MS_MAX = 100;

/**
 * Ends this command if it grows until its cgroup is about to run out of memory. The kernel would kill the largest process, which is
 * the server beside it, or the whole container. A thread watches a large command, because one call such as
 * `JSON.stringify` can allocate hundreds of megabytes.
 */
export function guardMemory(args: readonly string[]): void {
  if (process.platform !== "linux" || !isGuarded(args)) return;
  if (memoryLimits().length === 0) return;
  const command = { args, hasReported: new Int32Array(new SharedArrayBuffer(4)) };
  const check = memoryCheck(command, exit);
  let mayStartThread = obstacleToReserving(readText) === undefined;
  let timer: NodeJS.Timeout | undefined;
  const watch = (): void => {
    const { ownBytes, earlierBytes, roomBytes, pauseMs } = check();
    timer = setTimeout(watch, roomBytes === undefined ? pauseMs : Math.min(pauseMs, PAUSE_MS_MAX)).unref();
    if (roomBytes === undefined) return;
    const needsThread = ownBytes >= SMALL_BYTES && roomBytes < AMPLE_BYTES + 4 * ownBytes;
    if (!mayStartThread || !needsThread || roomBytes < THREAD_ROOM_BYTES) return;
    mayStartThread = false;
    startThread({ ...command, earlierBytes }, () => clearTimeout(timer));
  };
  watch();
}

function exit(): void {
  process.exit(CliExit.failed);
}

/** If the runtime or a limit on threads does not permit this, the main thread goes on checking. */
function startThread(command: GuardedCommand, tookOver: () => void): void {
  try {
    const { Worker } = process.getBuiltinModule("node:worker_threads");
    const options = {
      workerData: command,
      execArgv: [],
      env: {},
      stdout: true,
      stderr: true,
      resourceLimits: { maxYoungGenerationSizeMb: 1 },
    };
    new Worker(new URL("../bin/memory-watch.js", ownFile()), options)
      .on("message", (message) => (message === "watching" ? tookOver() : exit()))
      .on("error", () => {})
      .unref();
  } catch {}
}
