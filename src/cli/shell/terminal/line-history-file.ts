import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { decodeText } from "../../../base/decode-text.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { commandNamed } from "../command-table.ts";
import { tokenize } from "../parsing/tokenize.ts";

/** Lines that are kept from one session to the next. */
const LINES_MAX = 1000;

/**
 * Stores the command history in `~/.zkcli_history`, or in the file that ZKCLI_HISTORY names. An empty ZKCLI_HISTORY
 * disables it. Lines with credentials (`addauth`) are never saved, and write errors are ignored.
 */
export class LineHistoryFile {
  readonly #file: string | undefined;
  /** The lines from earlier sessions, oldest first. */
  readonly lines: readonly string[];

  constructor(variables: Variables) {
    const file = variables.ZKCLI_HISTORY ?? join(homedir(), ".zkcli_history");
    this.#file = file === "" ? undefined : file;
    this.lines = this.#read();
  }

  #read(): string[] {
    if (this.#file === undefined) return [];
    try {
      const lines = decodeText(readFileSync(this.#file))
        .split(/\r\n|\r|\n/)
        .filter(Boolean);
      if (lines.length > LINES_MAX * 2)
        writeFileSync(this.#file, `${lines.slice(-LINES_MAX).join("\n")}\n`, { mode: 0o600 });
      return lines.slice(-LINES_MAX);
    } catch {
      return [];
    }
  }

  add(line: string): void {
    const isSecret = commandNamed(tokenize(line)[0] ?? "")?.isSecret === true;
    if (this.#file === undefined || line.trim() === "" || isSecret) return;
    try {
      appendFileSync(this.#file, `${line}\n`, { mode: 0o600 });
    } catch {
      // The home directory may be read-only or missing. The shell works without a history file.
    }
  }
}
