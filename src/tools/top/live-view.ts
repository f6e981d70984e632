import { emitKeypressEvents, type Key } from "node:readline";
import { styleText } from "node:util";
import { sleep } from "../../base/real-time.ts";
import type { TopSample } from "./sampler.ts";
import { type Line, ORDERS, screenOf, type View } from "./screen.ts";

/** Switches to the alternate screen, hides the cursor, and turns line wrapping off. */
const ENTER = "\u001b[?1049h\u001b[?25l\u001b[?7l";
const LEAVE = "\u001b[?7h\u001b[?25h\u001b[?1049l";
const HOME = "\u001b[H";
const CLEAR_LINE = "\u001b[2K";

/** The full-screen view of `menagerie top` on the terminal of this process. */
export class LiveView {
  #sample: TopSample | undefined;
  #order: View["order"];
  #skipped = 0;
  #isPaused = false;
  #isEnded = false;

  constructor(order: View["order"]) {
    this.#order = order;
  }

  /** Shows samples until the user quits or a signal arrives. The terminal is restored in every case. */
  async run(takeSample: () => Promise<TopSample>, intervalMs: number): Promise<void> {
    const { stdin, stdout } = process;
    const quit = new Promise<unknown>((resolve) => {
      for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, resolve);
      stdin.on("keypress", (_, key: Key) =>
        key.name === "q" || (key.ctrl && key.name === "c") ? resolve(key) : this.#press(key),
      );
    });
    emitKeypressEvents(stdin);
    stdin.setRawMode(true);
    stdout.on("resize", () => this.#draw()).write(ENTER);
    try {
      this.#draw();
      await Promise.race([quit, this.#follow(takeSample, intervalMs)]);
    } finally {
      this.#isEnded = true;
      stdin.setRawMode(false).pause();
      await new Promise((resolve) => stdout.write(LEAVE, resolve));
    }
  }

  async #follow(takeSample: () => Promise<TopSample>, intervalMs: number): Promise<void> {
    while (!this.#isEnded) {
      const sample = await takeSample();
      if (!this.#isPaused) {
        this.#sample = sample;
        this.#draw();
      }
      await sleep(intervalMs);
    }
  }

  #press({ name = "" }: Key): void {
    const orders = Object.keys(ORDERS) as View["order"][];
    if (name === "s") this.#order = orders[(orders.indexOf(this.#order) + 1) % orders.length]!;
    if (name === "p" || name === "space") this.#isPaused = !this.#isPaused;
    this.#skipped += { up: -1, down: 1, pageup: -10, pagedown: 10 }[name] ?? 0;
    this.#draw();
  }

  #draw(): void {
    if (this.#isEnded) return;
    const rows = (process.stdout.rows || 24) - 1;
    const columns = process.stdout.columns || 80;
    this.#skipped = Math.max(0, Math.min(this.#skipped, (this.#sample?.clients.length ?? 0) - 1));
    const view = { order: this.#order, skipped: this.#skipped, rows, columns };
    const lines =
      this.#sample === undefined ? [{ text: "Querying the servers..." }] : screenOf(this.#sample, view);
    const keys = `q quit  s sort (${this.#order})  p ${this.#isPaused ? "resume (PAUSED)" : "pause"}  arrows scroll`;
    const texts = [
      ...Array.from({ length: rows }, (_, at) => painted(lines[at], columns)),
      styleText("dim", keys.slice(0, columns)),
    ];
    process.stdout.write(HOME + texts.map((text) => CLEAR_LINE + text).join("\r\n"));
  }
}

function painted(line: Line | undefined, columns: number): string {
  if (line?.style === "heading") return styleText("inverse", line.text.padEnd(columns));
  return line?.style === "alert" ? styleText("red", line.text) : (line?.text ?? "");
}
