import type { Bytes } from "./bytes.ts";

/** A megabyte of gzip can hold a gigabyte. */
const UNPACKED_BYTES_MAX = 16 * 1024 * 1024;

/** The compression that the first bytes announce. Curator writes gzip, and Solr writes zlib. */
export function compressionOf([first, second = 0]: Uint8Array): "gzip" | "zlib" | undefined {
  if (first === 0x1f && second === 0x8b) return "gzip";
  return first === 0x78 && [0x01, 0x5e, 0x9c, 0xda].includes(second) ? "zlib" : undefined;
}

/** Unpacks compressed data and returns other data as it is. Throws if the data is damaged or too large. */
export async function decompress(bytes: Bytes): Promise<Bytes> {
  const compression = compressionOf(bytes);
  if (compression === undefined) return bytes;
  const unpacker = new DecompressionStream(compression === "gzip" ? "gzip" : "deflate");
  const reader = new Blob([bytes]).stream().pipeThrough(unpacker).getReader();
  const pieces: Bytes[] = [];
  for (let size = 0; size <= UNPACKED_BYTES_MAX;) {
    const { done, value } = await reader.read().catch(() => {
      throw new Error(`The data begins like ${compression} but cannot be unpacked.`);
    });
    if (done) return new Uint8Array(await new Blob(pieces).arrayBuffer());
    pieces.push(value);
    size += value.length;
  }
  await reader.cancel();
  throw new Error("The data unpacks to more than 16 MiB. Download it to read it.");
}
