import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Writes a file into the folder of a run, and creates the folder if it is missing. */
export function saveText(folder: string, name: string, text: string): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, name), text);
}

/** Stores raw data as NAME.json. */
export function saveJson(folder: string, name: string, value: unknown): void {
  saveText(folder, `${name}.json`, JSON.stringify(value));
}

/** Reads what {@link saveJson} stored. */
export function loadJson<T>(folder: string, name: string): T {
  return JSON.parse(readFileSync(join(folder, `${name}.json`), "utf8"));
}
