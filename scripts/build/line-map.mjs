import { decode, encode } from "@jridgewell/sourcemap-codec";

/**
 * Reduces the source map of `code` to files and lines. Columns and names would make up most of its size. Lines that only
 * close brackets are omitted, because no stack frame points at them.
 */
export function lineMap({ sources, mappings }, code) {
  const texts = code.split("\n");
  const lines = decode(mappings).map((segments, row) =>
    segments
      .filter((segment) => segment.length > 1)
      .filter(([column], at, all) => /[^\s)\]},;]/.test(texts[row].slice(column, all[at + 1]?.[0])))
      .filter(([, source, line], at, all) => source !== all[at - 1]?.[1] || line !== all[at - 1][2])
      .map(([column, source, line]) => [column, source, line, 0]),
  );
  return JSON.stringify({ version: 3, sources, names: [], mappings: encode(lines) });
}
