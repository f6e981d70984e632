import type { ZnodeProgress } from "../../../subtree/export.ts";
import { stepProgress } from "../../step-progress.ts";

/** A progress bar on standard error. */
export interface ProgressBar {
  readonly update: ZnodeProgress;
  /** Removes the bar from the screen. */
  end(): void;
}

const NONE: ProgressBar = { update: () => undefined, end: () => undefined };

/** Creates a progress bar. It does nothing with `--json`, or if standard error is not a terminal. */
export async function progressBar(title: string, isJson: boolean): Promise<ProgressBar> {
  if (isJson) return NONE;
  const bar = await stepProgress();
  return {
    update: (done, total) => bar.update(`${title}: ${done}/${total} znodes`, done, total),
    end: bar.end,
  };
}
