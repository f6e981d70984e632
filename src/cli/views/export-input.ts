import { isUtf8 } from "node:buffer";
import { readFile } from "node:fs/promises";
import { gunzipSync } from "node:zlib";
import { parseExport, type SubtreeExport } from "../../actions/export/export-format.ts";
import { type DecodedText, decodeFile } from "../../base/decode-text.ts";
import { trailingSequence } from "../../protocol/counter-marker.ts";
import { CliError } from "../frame/cli-error.ts";

/** A string cannot be much longer. */
const UNZIPPED_BYTES_MAX = 500 * 1024 * 1024;

/** Reads and validates an export file. @throws CliError, ImportError */
export async function readExport(file: string, warn?: (line: string) => void): Promise<SubtreeExport> {
  return decodeExport(await readBytes(file), file, warn);
}

/**
 * Validates the content of an export file.
 * @param warn called if the file's encoding or its sequence counters have to be guessed
 */
export function decodeExport(bytes: Uint8Array, file: string, warn?: (line: string) => void): SubtreeExport {
  const plain = unzipped(bytes, file);
  const { text, encoding } = decoded(plain, file);
  if (!encoding.startsWith("utf16") && !isUtf8(plain))
    warn?.(
      `${file} is not saved as UTF-8: it is read as Western European text. If characters are wrong, save it as UTF-8 and import it again, overwriting the data`,
    );
  const exported = parseExport(text, file);
  if (lacksCounters(exported))
    warn?.(
      `${file} records no sequence counters. They are derived from the names, so the numbers of deleted sequential znodes may be used again`,
    );
  return exported;
}

function lacksCounters({ isForeign, znodes }: SubtreeExport): boolean {
  if (znodes.some(({ counter }) => counter !== undefined)) return false;
  return isForeign || znodes.some(({ path }) => trailingSequence(path) !== undefined);
}

/** @throws CliError */
export async function readBytes(file: string): Promise<Uint8Array> {
  try {
    return await readFile(file);
  } catch (error) {
    throw new CliError(`cannot read ${file}: ${(error as Error).message}`);
  }
}

function decoded(bytes: Uint8Array, file: string): DecodedText {
  try {
    return decodeFile(bytes);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_STRING_TOO_LONG") throw error;
    throw new CliError(`${file} exceeds the limit of 512 MiB of JSON. Import smaller subtrees`);
  }
}

/** ZooNavigator's exports are gzipped. */
function unzipped(bytes: Uint8Array, file: string): Uint8Array {
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return bytes;
  try {
    return gunzipSync(bytes, { maxOutputLength: UNZIPPED_BYTES_MAX });
  } catch (error) {
    throw new CliError(
      `${file} is a damaged gzip file, or holds more than 500 MiB: ${(error as Error).message}`,
    );
  }
}
