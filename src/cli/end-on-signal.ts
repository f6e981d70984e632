import { constants } from "node:os";
import type { RunningServer } from "../server/running-server.ts";

/** The part of Node's `process` that this module uses. */
export type SignalledProcess = Pick<NodeJS.Process, "once" | "pid" | "kill" | "exit">;

/**
 * Shuts the server down gracefully on the first signal, and calls `asked` with the signal's name. A second signal exits
 * the process immediately. So does the first if the server is still starting, since it has acknowledged nothing yet.
 */
export function endOnSignal(
  started: () => Pick<RunningServer, "close"> | undefined,
  requested: (signal: string) => void,
  self: SignalledProcess = process,
): void {
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
    self.once(signal, () => {
      const server = started();
      if (server !== undefined) {
        requested(signal);
        void server.close();
        return;
      }
      // In a container the server is process 1, and Linux ignores a signal to process 1 that has no handler.
      if (self.pid === 1) self.exit(128 + constants.signals[signal]);
      self.kill(self.pid, signal);
    });
  }
}
