import { constants } from "node:buffer";
import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { CliError } from "./cli-error.ts";

/** An export is parsed as one string, and no znode is that large. */
const BYTES_MAX = constants.MAX_STRING_LENGTH;
const TOO_LARGE = "it has more than 512 MiB. Split it, or use a backup to move a whole tree";

/** Reads a file that a command was given. One that is too large is refused before it is read. @throws CliError */
export async function readInputFile(file: string): Promise<Uint8Array> {
  try {
    const found = await stat(file);
    if (found.size > BYTES_MAX) throw new Error(TOO_LARGE);
    return await (found.isFile() ? readFile(file) : readInputStream(createReadStream(file)));
  } catch (error) {
    throw new CliError(`Cannot read ${file}: ${(error as Error).message}`);
  }
}

/** The size of a pipe is unknown in advance, so reading stops at the limit. */
export async function readInputStream(stream: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    if ((bytes += chunk.length) > BYTES_MAX) throw new Error(TOO_LARGE);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
