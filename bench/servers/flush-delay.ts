import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../paths.ts";

/** Adds a delay to the flushes of running servers, as a network volume would. */
export class FlushDelay {
  /** The arguments to prepend to a server's command. */
  readonly launcher: readonly string[];
  readonly #file: string;

  constructor(directory: string) {
    const library = join(directory, "flush-delay.so");
    const source = join(REPOSITORY, "bench/servers/flush-delay.c");
    execFileSync("cc", ["-O2", "-shared", "-fPIC", "-o", library, source, "-ldl"]);
    this.#file = join(directory, "flush-delay");
    writeFileSync(this.#file, Int32Array.of(0));
    this.launcher = ["env", `LD_PRELOAD=${library}`, `FLUSH_DELAY_FILE=${this.#file}`];
  }

  set(ms: number): void {
    writeFileSync(this.#file, Int32Array.of(Math.round(ms * 1000)), { flag: "r+" });
  }
}
