import { decode, encode } from "@jridgewell/sourcemap-codec";

/** Reduces a source map to files and lines. Columns and names would make up most of its size. */
export function lineMap({ sources, mappings }) {
  const lines = decode(mappings).map((segments) =>
    segments
      .filter((segment) => segment.length > 1)
      .filter(([, source, line], at, all) => source !== all[at - 1]?.[1] || line !== all[at - 1][2])
      .map(([column, source, line]) => [column, source, line, 0]),
  );
  return JSON.stringify({ version: 3, sources, names: [], mappings: encode(lines) });
}
