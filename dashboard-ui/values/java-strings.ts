const TC_CLASSDESC = 0x72;
const TC_STRING = 0x74;
const TC_LONGSTRING = 0x7c;

/** Whether the bytes begin like the output of Java's ObjectOutputStream, which ZkClient stores by default. */
export function isJavaStream(bytes: Uint8Array): boolean {
  return bytes.length > 4 && [0xac, 0xed, 0, 5].every((byte, at) => bytes[at] === byte);
}

/** A serialised String as its text. For any other object, the class names and strings that are found in it. */
export function javaStrings(bytes: Uint8Array): string {
  if (bytes[4] === TC_STRING) return modifiedUtf8(bytes.subarray(7));
  if (bytes[4] === TC_LONGSTRING) return modifiedUtf8(bytes.subarray(13));
  const lines: string[] = [];
  for (let at = 4; at + 3 < bytes.length; at++) {
    if (bytes[at] !== TC_STRING && bytes[at] !== TC_CLASSDESC) continue;
    const length = bytes[at + 1]! * 256 + bytes[at + 2]!;
    const body = bytes.subarray(at + 3, at + 3 + length);
    // This is a search and not a parser, so it only accepts short strings without control characters.
    if (length === 0 || length > 2048 || body.length < length || body.some((byte) => byte < 9)) continue;
    lines.push(bytes[at] === TC_STRING ? JSON.stringify(modifiedUtf8(body)) : `class ${modifiedUtf8(body)}`);
    at += 2 + length;
  }
  return lines.join("\n");
}

/** Java writes NUL as two bytes, and each half of a surrogate pair as three. */
function modifiedUtf8(bytes: Uint8Array): string {
  let text = "";
  let at = 0;
  const more = (): number => (bytes[at++] ?? 0) & 0x3f;
  while (at < bytes.length) {
    const first = bytes[at++]!;
    if (first < 0x80) text += String.fromCharCode(first);
    else if (first < 0xe0) text += String.fromCharCode(((first & 0x1f) << 6) | more());
    else text += String.fromCharCode(((first & 0x0f) << 12) | (more() << 6) | more());
  }
  return text;
}
