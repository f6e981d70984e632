import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { pauseTimer } from "../../../src/base/real-time.ts";

/** The content of each file as Latin-1, by relative path. Null is an empty folder. */
export type Files = Record<string, string | null>;

/** Creates a directory that is removed after the test. */
export function directoryWith(files: Files = {}): string {
  const directory = mkdtempSync(join(tmpdir(), "menagerie-files-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(join(directory, text === null ? path : dirname(path)), { recursive: true });
    if (text !== null) writeFileSync(join(directory, path), text, "latin1");
  }
  return directory;
}

/** Reads a directory, without the state folder of an export. */
export function filesIn(directory: string, prefix = ""): Files {
  const entries = readdirSync(directory, { withFileTypes: true }).filter(
    ({ name }) => name !== ".menagerie-export",
  );
  const files: Files = entries.length === 0 && prefix !== "" ? { [prefix.slice(0, -1)]: null } : {};
  for (const entry of entries) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) Object.assign(files, filesIn(path, `${prefix}${entry.name}/`));
    else files[prefix + entry.name] = readFileSync(path, "latin1");
  }
  return files;
}

/** Replaces each pause of an action in this test by a call of `during`. */
export function replacePauses(during: (ms: number) => unknown = () => {}): void {
  const spy = vi.spyOn(pauseTimer, "start").mockImplementation(async (resume, ms) => {
    await during(ms);
    resume();
  });
  onTestFinished(() => spy.mockRestore());
}
