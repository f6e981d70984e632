import { readFileSync } from "node:fs";
import { SourceMap } from "node:module";

const FRAME = /^( +at (?:async )?(?:.*? \()?)((?:\/|\w:\\).*\.c?js):(\d+):(\d+)/gm;

/**
 * Replaces the positions of a stack trace in dist/ with source lines. Unlike `--enable-source-maps`, which slows startup
 * and every error, it reads a map only when called. A frame without a readable map stays unchanged.
 */
export function sourceStack(stack: string): string {
  return stack.replace(FRAME, (frame, prefix: string, file: string, line: string, column: string) => {
    try {
      const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, "utf8")));
      const entry = map.findEntry(Number(line) - 1, Number(column) - 1);
      if (!("originalSource" in entry)) return frame;
      return `${prefix}${entry.originalSource.replaceAll("../", "")}:${entry.originalLine + 1}`;
    } catch {
      return frame;
    }
  });
}
