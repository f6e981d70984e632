/** The start of a znode's data in base64, and the length of all of it. */
export interface ValuePreview {
  readonly start: string;
  readonly length: number;
}

const PREVIEW_BYTES_MAX = 256;

/** Undefined if there is no data. */
export function valuePreviewOf(data: Uint8Array | null): ValuePreview | undefined {
  if (data === null) return undefined;
  return { start: btoa(String.fromCharCode(...data.subarray(0, PREVIEW_BYTES_MAX))), length: data.length };
}
