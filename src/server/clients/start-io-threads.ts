import type { Config } from "../../config/config.ts";
import type { IoThreadOptions } from "../../transport/io-threads/io-thread.ts";
import { IoThreads, obstacleToThreads } from "../../transport/io-threads/io-threads.ts";

/** Threads are probed at this interval, and at least this often within the shortest session timeout. */
const CHECK_MS_MAX = 250;
const CHECKS_PER_TIMEOUT = 8;
/** `minSessionTimeout` can be 0. */
const CHECK_MS_MIN = 10;

/** Starts the threads of `ioThreads`. If they cannot run, this logs why, and the main thread serves all clients. */
export async function startIoThreads(
  config: Config,
  options: IoThreadOptions,
): Promise<IoThreads | undefined> {
  const count = config.clients.ioThreads;
  const neededMs = Math.ceil(config.sessions.timeoutMinMs / CHECKS_PER_TIMEOUT);
  const checkMs = Math.max(CHECK_MS_MIN, Math.min(CHECK_MS_MAX, neededMs));
  try {
    const obstacle = obstacleToThreads();
    if (obstacle !== undefined) throw new Error(obstacle);
    const threads = await IoThreads.start(count, checkMs, options);
    options.log.info({ ioThreads: count }, "TLS clients are served on I/O threads");
    return threads;
  } catch (error) {
    options.log.warn({ ioThreads: count }, `the server uses no I/O threads: ${(error as Error).message}`);
    return undefined;
  }
}
