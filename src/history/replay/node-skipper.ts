import { Buffer } from "node:buffer";
import { CONFIG_PATH } from "../../protocol/path.ts";
import { longAt, NODE_END_BYTES } from "../../storage/snapshot/snapshot-decoder.ts";
import { HASH_PRIME, HASH_START, keyOf } from "../index/keys.ts";
import type { Held } from "./partial-tree.ts";

const SLASH = 0x2f;
const CONFIG = Buffer.from(CONFIG_PATH);
/** Offsets after a znode's data, where the id of its ACL and its stat follow. */
const MZXID_AT = 16;
const PZXID_AT = 60;

/** Skips the znodes of a snapshot that lie outside a scope. Decoding them would take most of a query's time. */
export class NodeSkipper {
  /** The highest zxid of a skipped znode. */
  zxidMax = 0;
  readonly #prefix: Buffer;
  readonly #slashesMax: number;
  /** The hashes of a selection's paths, and of its tops. A collision only makes a znode be decoded. */
  readonly #selected:
    | { readonly paths: Set<number>; readonly tops: Set<number>; readonly depth: number }
    | undefined;

  constructor({ path, depth, selection }: Held) {
    // The root has an empty path in a snapshot.
    const hashes = (paths: readonly string[]) =>
      new Set(paths.map((each) => keyOf(each === "/" ? "" : each)));
    this.#selected = selection && {
      paths: hashes([...selection.ancestors, ...selection.tops]),
      tops: hashes(selection.tops),
      depth: selection.depth,
    };
    this.#prefix = Buffer.from(path === "/" ? "" : path);
    this.#slashesMax = depth;
  }

  /** Returns the offset of the first znode that may be in the scope, or is special, incomplete or malformed. */
  skip(bytes: Buffer, start: number): number {
    let at = start;
    while (at + 4 <= bytes.length) {
      const pathAt = at + 4;
      const pathEnd = pathAt + bytes.readInt32BE(at);
      // A path of one byte marks the end of the znodes.
      if (pathEnd <= pathAt + 1 || pathEnd + 4 > bytes.length) break;
      const dataEnd = pathEnd + 4 + Math.max(0, bytes.readInt32BE(pathEnd));
      if (dataEnd + NODE_END_BYTES > bytes.length || this.#isWanted(bytes, pathAt, pathEnd)) break;
      this.zxidMax = Math.max(
        this.zxidMax,
        longAt(bytes, dataEnd + MZXID_AT),
        longAt(bytes, dataEnd + PZXID_AT),
      );
      at = dataEnd + NODE_END_BYTES;
    }
    return at;
  }

  #isWanted(bytes: Buffer, start: number, end: number): boolean {
    if (startsWith(bytes, start, CONFIG)) return true;
    if (!startsWith(bytes, start, this.#prefix)) return false;
    if (this.#selected !== undefined) return this.#isSelected(bytes, start, end);
    const rest = start + this.#prefix.length;
    if (rest < end && bytes[rest] !== SLASH) return false;
    let slashes = 0;
    for (let at = rest; at < end; at++) if (bytes[at] === SLASH) slashes++;
    return slashes <= this.#slashesMax;
  }

  #isSelected(bytes: Buffer, start: number, end: number): boolean {
    const { paths, tops, depth } = this.#selected!;
    let hash = HASH_START;
    let levelsBelowTop = Number.NaN;
    for (let at = start; at < end; at++) {
      if (depth > 0 && bytes[at] === SLASH) levelsBelowTop = tops.has(hash) ? 1 : levelsBelowTop + 1;
      hash = Math.imul(hash ^ bytes[at]!, HASH_PRIME);
    }
    return levelsBelowTop <= depth || paths.has(hash);
  }
}

function startsWith(bytes: Buffer, start: number, prefix: Buffer): boolean {
  for (let at = prefix.length - 1; at >= 0; at--) if (bytes[start + at] !== prefix[at]) return false;
  return true;
}
