/** Returns the sequence number that the server appended to a name, or undefined if the name has none. */
export function sequenceOf(name: string): number | undefined {
  // The pattern would be tried at each position of a GUID, for each contender of each listing.
  const match = /([-_]-)?(\d{10})$/.exec(name.slice(-12));
  if (match === null) return undefined;
  // An extra dash after the marker is a minus sign, which appears once the server's counter has overflowed.
  return match[1] === undefined ? Number(match[2]) : -Number(match[2]);
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Decodes a znode's data as UTF-8. null becomes an empty string. */
export function textOf(data: Uint8Array | null): string {
  return data === null ? "" : decoder.decode(data);
}

/** A random UUID without its dashes, as kazoo names things. */
export function hexGuid(): string {
  return crypto.randomUUID().replaceAll("-", "");
}
