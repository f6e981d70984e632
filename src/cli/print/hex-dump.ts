const BYTES_PER_ROW = 16;
const BORDER = `+--------+${"-".repeat(49)}+----------------+`;

/** Formats the table of `get -x`: offsets, hex bytes and printable ASCII. Empty data gives an empty string. */
export function hexDump(data: Uint8Array): string {
  if (data.length === 0) return "";
  const columns = Array.from({ length: BYTES_PER_ROW }, (_, at) => `  ${at.toString(16)}`).join("");
  return [`         +${"-".repeat(49)}+`, `         |${columns} |`, BORDER, ...hexRows(data), BORDER].join(
    "\n",
  );
}

/** The rows of that table, without its heading and borders. */
export function hexRows(data: Uint8Array): string[] {
  const offsets = Array.from(
    { length: Math.ceil(data.length / BYTES_PER_ROW) },
    (_, at) => at * BYTES_PER_ROW,
  );
  return offsets.map((at) => row(at, data.subarray(at, at + BYTES_PER_ROW)));
}

function row(offset: number, bytes: Uint8Array): string {
  const hex = Array.from(bytes, (byte) => ` ${byte.toString(16).padStart(2, "0")}`).join("");
  const text = Array.from(bytes, (byte) =>
    byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : ".",
  ).join("");
  return `|${offset.toString(16).padStart(8, "0")}|${hex.padEnd(BYTES_PER_ROW * 3)} |${text.padEnd(BYTES_PER_ROW)}|`;
}
