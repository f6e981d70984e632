import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { extract } from "../../support/release/extract.ts";
import { LAST_RELEASE } from "../../support/release/releases.ts";

/** The manual, and the files that its generated sections show. */
export const MANUAL_FILES = ["README.md", "docs", "examples", "test/docs/testing-guide"];

/** A passage of the last release's manual that no longer works, and what its reader has to write instead. */
export interface Break {
  /** The words with which the changelog announces the break. */
  readonly announcement: string;
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

export const BREAKS: readonly Break[] = [];

/** Writes the last release's manual into `directory`, as a reader would use it after the changelog's upgrade steps. */
export function extractReleasedManual(directory: string): void {
  mkdirSync(directory, { recursive: true });
  extract(LAST_RELEASE, [...MANUAL_FILES, "test/docs/commands"], directory);
  for (const { file, from, to } of BREAKS) {
    const text = readFileSync(join(directory, file), "utf8");
    if (!text.includes(from)) throw new Error(`${file} of ${LAST_RELEASE} does not contain: ${from}`);
    writeFileSync(
      join(directory, file),
      text.replaceAll(from, () => to),
    );
  }
}
