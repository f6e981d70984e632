import type { ZnodeProgress } from "../../actions/export/export.ts";
import { performance } from "../../base/real-time.ts";
import { processOutput } from "../output.ts";
import { stepProgress } from "../step-progress.ts";

/** A progress bar on standard error. */
interface ProgressBar {
  readonly update: ZnodeProgress;
  /** Removes the bar from the screen. */
  end(): void;
}

const NONE: ProgressBar = { update: () => undefined, end: () => undefined };

/** The time between two lines of progress in a pipe or a log. */
const LINE_INTERVAL_MS = 5000;

function progressLines(title: string): ProgressBar {
  let lastMs = performance.now();
  return {
    update(done, total) {
      if (performance.now() - lastMs < LINE_INTERVAL_MS) return;
      lastMs = performance.now();
      processOutput.err(`${title}: ${done}/${total} znodes\n`);
    },
    end() {},
  };
}

/** Creates a progress bar, or prints a line periodically if standard error is not a terminal. `--json` turns it off. */
async function progressBar(title: string, isJson: boolean): Promise<ProgressBar> {
  if (isJson) return NONE;
  if (process.stderr.isTTY !== true) return progressLines(title);
  const bar = await stepProgress();
  return {
    update: (done, total) => bar.update(`${title}: ${done}/${total} znodes`, done, total),
    end: bar.end,
  };
}

/** Shows the progress of `work` while it runs. */
export async function withProgressBar<T>(
  title: string,
  isJson: boolean,
  work: (update: ZnodeProgress) => Promise<T>,
): Promise<T> {
  const bar = await progressBar(title, isJson);
  return work(bar.update).finally(bar.end);
}
