import type { ZnodeProgress } from "../../actions/export/export.ts";
import { performance } from "../../base/real-time.ts";
import { processOutput } from "./output.ts";
import { stepProgress } from "./step-progress.ts";

/** The time between two lines of progress in a pipe or a log. */
const LINE_INTERVAL_MS = 5000;

/**
 * Shows the progress of `work` on standard error: a bar on a terminal, or else a line now and then. JSON has none.
 * @param work may `hide` the bar until its next update, to ask a question
 */
export async function withProgressBar<T>(
  title: string,
  isJson: boolean,
  work: (update: ZnodeProgress, hide: () => void) => Promise<T>,
): Promise<T> {
  if (isJson)
    return work(
      () => undefined,
      () => undefined,
    );
  const text = (done: number, total: number): string =>
    `${title}: ${total > 0 ? `${done}/${total}` : done} znodes`;
  if (process.stderr.isTTY === true) {
    const bar = await stepProgress();
    return work((done, total) => bar.update(text(done, total), done, total), bar.end).finally(bar.end);
  }
  let lastMs = performance.now();
  return work(
    (done, total) => {
      if (performance.now() - lastMs < LINE_INTERVAL_MS) return;
      lastMs = performance.now();
      processOutput.err(`${text(done, total)}\n`);
    },
    () => undefined,
  );
}
