// The stored inputs of each target: one line of Base64 for each, compressed.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";

const pathOf = (name: string): string => `reliability/fuzz/corpus/${name}.gz`;

/** The stored inputs of the target `name`. A new target has none. */
export function readCorpus(name: string): Buffer[] {
  if (!existsSync(pathOf(name))) return [];
  const lines = gunzipSync(readFileSync(pathOf(name)))
    .toString()
    .split("\n");
  return lines.map((line) => Buffer.from(line, "base64"));
}

/** Stores more inputs for the target `name`. */
export function addToCorpus(name: string, inputs: readonly Uint8Array[]): void {
  const lines = new Set(
    [...readCorpus(name), ...inputs].map((input) => Buffer.from(input).toString("base64")),
  );
  if (lines.size > 0) writeFileSync(pathOf(name), gzipSync([...lines].join("\n"), { level: 9 }));
}
