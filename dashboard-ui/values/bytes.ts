/** The bytes of a znode. */
export type Bytes = Uint8Array<ArrayBuffer>;

/** No data becomes no bytes. */
export function fromBase64(text: string | null): Bytes {
  const binary = atob(text ?? "");
  return new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));
}

/** The form in which the back end takes data. */
export function toBase64(bytes: Uint8Array): string {
  let binary = "";
  for (let at = 0; at < bytes.length; at += 8192)
    binary += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return btoa(binary);
}

/** The text of valid UTF-8, including a byte order mark; otherwise undefined. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Pairs of hex digits, 16 to a line. */
export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte, at) => byte.toString(16).padStart(2, "0") + (at % 16 === 15 ? "\n" : " "))
    .join("")
    .trimEnd();
}

/** Reads hex digits and ignores white space. Throws an error that says what is wrong. */
export function fromHex(text: string): Bytes {
  const wrong = /[^\da-f\s]/iu.exec(text);
  if (wrong)
    throw new Error(
      `"${wrong[0]}" in line ${text.slice(0, wrong.index).split("\n").length} is not a hex digit.`,
    );
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 === 1) throw new Error("Each byte needs two hex digits, and one digit is left over.");
  return new Uint8Array(digits.length / 2).map((_, at) =>
    Number.parseInt(digits.slice(at * 2, at * 2 + 2), 16),
  );
}

/** Offsets, hex and ASCII, as `hexdump -C` prints them. */
export function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const line = bytes.subarray(at, at + 16);
    const letters = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    lines.push(`${at.toString(16).padStart(8, "0")}  ${toHex(line).padEnd(47)}  ${letters}`);
  }
  return lines.join("\n");
}
