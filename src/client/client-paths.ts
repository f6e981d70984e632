import { Buffer } from "node:buffer";
import type { Data } from "../protocol/argument-schemas.ts";

/** Prepends the chroot to a client path, which gives the path that the server sees. */
export function withChroot(chroot: string, path: string): string {
  if (chroot === "") return path;
  return path === "/" ? chroot : chroot + path;
}

const EMPTY = new Uint8Array(0);

/**
 * Like {@link dataBytes}, but returns a copy. Use it for data that is needed later, because the caller may modify or
 * transfer its buffer in the meantime.
 */
export function ownBytes(data: Data | undefined): Uint8Array | null {
  const bytes = dataBytes(data);
  return bytes === data && bytes !== null ? new Uint8Array(bytes) : bytes;
}

/** Converts znode data to bytes. A string is encoded as UTF-8, and undefined becomes an empty array. */
export function dataBytes(data: Data | undefined): Uint8Array | null {
  if (data === undefined) return EMPTY;
  return typeof data === "string" ? Buffer.from(data, "utf8") : data;
}
