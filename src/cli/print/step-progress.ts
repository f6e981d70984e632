const DELAY_MS = 1000;
const BAR_CHARS = 30;

/** A progress bar for work that has several steps. */
export interface StepProgress {
  /** Reports the current step. `done` and `total` have any one unit. Without a total, the bar only shows activity. */
  update(step: string, done?: number, total?: number): void;
  /** Removes the bar from the screen. Call it before printing. A later update begins a new bar. */
  end(): void;
}

/** Creates a bar that appears once the work has taken a second. It does nothing unless standard error is a terminal. */
export async function stepProgress(): Promise<StepProgress> {
  const stream = process.stderr;
  if (stream.isTTY !== true) return { update() {}, end() {} };
  const { default: progress } = await import("cli-progress");
  let now = { step: "", done: 0, total: 0 };
  let timer: NodeJS.Timeout | undefined;
  const bar = new progress.SingleBar({
    stream,
    clearOnComplete: true,
    // This leaves the terminal's modes alone, so that Ctrl-C cannot leave them changed.
    linewrap: true,
    format: (_options, { startTime }) => {
      const elapsedMs = Date.now() - startTime + DELAY_MS;
      return `${barText(now.done, now.total, elapsedMs)} ${Math.floor(elapsedMs / 1000)} s  ${now.step}`;
    },
  });
  return {
    update(step, done = 0, total = 0) {
      now = { step, done, total };
      timer ??= setTimeout(() => bar.start(1, 0), DELAY_MS);
    },
    end() {
      clearTimeout(timer);
      timer = undefined;
      bar.stop();
    },
  };
}

function barText(done: number, total: number, elapsedMs: number): string {
  if (total <= 0) {
    const position = Math.floor(elapsedMs / 200) % (BAR_CHARS - 2);
    return `[${`${" ".repeat(position)}<=>`.padEnd(BAR_CHARS)}]     `;
  }
  const share = Math.min(1, done / total);
  const percent = String(Math.floor(share * 100)).padStart(3);
  return `[${"=".repeat(share * BAR_CHARS).padEnd(BAR_CHARS)}] ${percent}%`;
}
