import { readFileSync } from "node:fs";
import { type Profiler, Session } from "node:inspector";

/** V8's block coverage of one script. Create it before the script is loaded. */
export class Coverage {
  readonly #session = new Session();
  readonly #url: string;
  /** One byte for each character of the script: 1 if an input of the corpus runs it. */
  readonly #known: Uint8Array;
  readonly #scratch: Uint8Array;

  constructor(url: string) {
    this.#url = url;
    this.#known = new Uint8Array(readFileSync(new URL(url)).length);
    this.#scratch = new Uint8Array(this.#known.length);
    this.#session.connect();
    this.#session.post("Profiler.enable");
    this.#session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  }

  /** The positions that have run since the last call and were not covered before. */
  takeNew(): number[] {
    const functions = this.#take().filter(({ ranges }) => ranges[0]!.startOffset > 0);
    const ran = this.#scratch.fill(0);
    // V8 lists outer ranges first, so inner ones overwrite them.
    const ranges = functions.flatMap((each) => each.ranges);
    for (const { startOffset, endOffset, count } of ranges)
      ran.fill(Math.sign(count), startOffset, endOffset);
    const places: number[] = [];
    for (const { startOffset, endOffset, count } of functions.map((each) => each.ranges[0]!)) {
      if (count === 0) continue;
      for (let at = startOffset; at < endOffset; at++) if (ran[at]! > this.#known[at]!) places.push(at);
    }
    return places;
  }

  /** Marks positions as covered. */
  learn(places: readonly number[]): void {
    for (const at of places) this.#known[at] = 1;
  }

  #take(): Profiler.FunctionCoverage[] {
    let functions: Profiler.FunctionCoverage[] = [];
    // An in-thread inspector session replies before `post` returns.
    this.#session.post("Profiler.takePreciseCoverage", (_, { result }) => {
      functions = result.find(({ url }) => url === this.#url)?.functions ?? [];
    });
    return functions;
  }
}
