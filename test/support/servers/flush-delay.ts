import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../repository/root.ts";

/** One write could coincide with the flush of another file. */
const PROOF_WRITES = 3;

/** Compiles flush-delay.c and further sources of the repository into a library, unless it exists. Returns its path. */
export function compilePreload(library: string, ...sources: string[]): string {
  const paths = ["test/support/servers/flush-delay.c", ...sources].map((name) => join(REPOSITORY, name));
  if (!existsSync(library)) execFileSync("cc", ["-O2", "-shared", "-fPIC", "-o", library, ...paths, "-ldl"]);
  return library;
}

/** Adds a delay to the flushes of running servers, as a network volume would. */
export class FlushDelay {
  /** The arguments to prepend to a server's command. Further variables may follow. */
  readonly launcher: readonly string[];
  readonly #file: string;
  #ms = 0;

  /** @param file is created, and shared with the servers */
  constructor(file: string, library = compilePreload(`${file}.so`)) {
    this.#file = file;
    writeFileSync(file, new BigInt64Array(2));
    this.launcher = ["env", `LD_PRELOAD=${library}`, `FLUSH_DELAY_FILE=${file}`];
  }

  set(ms: number): void {
    this.#ms = ms;
    writeFileSync(this.#file, BigInt64Array.of(BigInt(Math.round(ms * 1000))), { flag: "r+" });
  }

  /** How many flushes have been delayed. */
  get flushes(): number {
    return Number(readFileSync(this.#file).readBigInt64LE(8));
  }

  /**
   * Proves that the transaction log does not escape the delay, as it would through another system call or io_uring.
   * @param delays those of all servers of an ensemble
   * @param write resolves when the ensemble has acknowledged a write
   * @throws Error if a write is acknowledged without a delayed flush
   */
  static async prove(delays: readonly FlushDelay[], write: () => Promise<unknown>): Promise<void> {
    const total = (): number => delays.reduce((sum, { flushes }) => sum + flushes, 0);
    // These may get their delay later.
    const unset = delays.filter((delay) => delay.#ms === 0);
    for (const delay of unset) delay.set(1);
    try {
      for (let left = PROOF_WRITES; left > 0; left--) {
        const before = total();
        await write();
        if (total() === before)
          throw new Error(
            "the flush delay is not in effect: the log uses a call that flush-delay.c does not wrap",
          );
      }
    } finally {
      for (const delay of unset) delay.set(0);
    }
  }
}
