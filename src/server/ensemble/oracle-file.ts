import { decodeText } from "../../base/decode-text.ts";
import type { Disk, Log } from "../../base/ports.ts";

/**
 * Reads the file of `oraclePath`. In an ensemble of two voters, it says whether this server may lead without the other
 * one. A failure detector outside of the server writes it (quorum-protocol 2.9).
 */
export class OracleFile {
  readonly #path: string;
  readonly #disk: Pick<Disk, "readFile">;
  readonly #log: Log;
  /** The file is read several times per tick, so a problem is logged only when it is new. */
  #problem: string | undefined;

  constructor(path: string, disk: Pick<Disk, "readFile">, log: Log) {
    this.#path = path;
    this.#disk = disk;
    this.#log = log;
  }

  /** Whether the file begins with `1`. A file that cannot be read means no. Never rejects. */
  async isGranted(): Promise<boolean> {
    try {
      const text = decodeText(await this.#disk.readFile(this.#path));
      // An empty file is not reported, because a file is empty for a moment while a shell rewrites it.
      this.#report(/^[^01]/.test(text) ? "begins with neither 0 nor 1" : undefined);
      return text.startsWith("1");
    } catch (error) {
      this.#report(`cannot be read (${(error as Error).message})`);
      return false;
    }
  }

  #report(problem: string | undefined): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    if (problem === undefined) return;
    this.#log.warn(
      { key: "oraclePath" },
      `the oracle file ${this.#path} ${problem}, which counts as 0. Check the program that writes it`,
    );
  }
}
