const DELAY_MS = 1000;
const REDRAW_MS = 100;
const BAR_CHARS = 30;
const CLEAR_TO_END = "\x1b[K";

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
  let now = { step: "", done: 0, total: 0 };
  let timer: NodeJS.Timeout | undefined;
  let drawn = "";
  const show = (line: string): void => {
    if (line !== drawn) stream.write(`\r${line}${CLEAR_TO_END}`);
    drawn = line;
  };
  const draw = (startMs: number): void => {
    const elapsedMs = Date.now() - startMs;
    const line = `${barText(now.done, now.total, elapsedMs)} ${Math.floor(elapsedMs / 1000)} s  ${now.step}`;
    // A line that wraps could not be replaced.
    show(line.slice(0, (stream.columns || 80) - 1));
    timer = setTimeout(draw, REDRAW_MS, startMs);
  };
  return {
    update(step, done = 0, total = 0) {
      now = { step, done, total };
      timer ??= setTimeout(draw, DELAY_MS, Date.now());
    },
    end() {
      clearTimeout(timer);
      timer = undefined;
      show("");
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
