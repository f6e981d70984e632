import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Controls the wall clock and the disk speed that one server process sees. See bad-machine.c. */
export class BadMachine {
  /** The args to prepend to the server's command. */
  readonly launcher: readonly string[];
  readonly #controls: string;

  constructor(directory: string, sid: number) {
    const library = join(directory, "bad-machine.so");
    if (!existsSync(library))
      execFileSync("cc", ["-shared", "-fPIC", "-o", library, "reliability/faults/bad-machine.c", "-ldl"]);
    this.#controls = join(directory, `controls-${sid}`);
    writeFileSync(this.#controls, new Int32Array(3));
    this.launcher = ["env", `LD_PRELOAD=${library}`, `BAD_MACHINE=${this.#controls}`];
  }

  /** Replaces the current faults. Without an argument the machine is healthy again. */
  set({ clockOffsetSeconds = 0, diskDelayMs = 0 } = {}): void {
    writeFileSync(this.#controls, Int32Array.of(clockOffsetSeconds, diskDelayMs, 0), { flag: "r+" });
  }

  /** How many writes were delayed since the last {@link set}. */
  get delayedWrites(): number {
    return readFileSync(this.#controls).readInt32LE(8);
  }
}
