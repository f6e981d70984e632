import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { constants, gunzipSync } from "node:zlib";
import type { Client } from "../../../src/client/index.ts";
import type { WriteCounts } from "../results/outcome.ts";

const GZIP_MAGIC = 0x1f;
const NAME = /ack-[sl]\d{7}/g;

/** "scripted" writes are a step of the drill, so both products get the same number. "load" depends on the timing. */
export type WriteSource = keyof WriteCounts;

/**
 * The acknowledged writes. Each creates a child of the root, so it needs nothing that a server may have lost, and has a
 * unique name that can be found in any file.
 */
export class WriteLedger {
  readonly acknowledged = new Set<string>();
  #next = 0;

  /** Returns the name of the write. */
  async write(client: Client, source: WriteSource, data: string | Uint8Array = ""): Promise<string> {
    const name = `ack-${source[0]}${String(this.#next++).padStart(7, "0")}`;
    await client.create(`/${name}`, { data });
    this.acknowledged.add(name);
    return name;
  }
}

export function countWrites(names: Iterable<string>): WriteCounts {
  const all = [...names];
  const scripted = all.filter((name) => name.startsWith("ack-s")).length;
  return { scripted, load: all.length - scripted };
}

/** The writes that occur in any file below these directories. */
export function writesInFiles(directories: readonly string[]): Set<string> {
  const found = new Set<string>();
  const search = (directory: string): void => {
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const path = join(directory, entry.name);
      if (entry.isDirectory()) search(path);
      else if (entry.isFile()) for (const [name] of textOf(path).matchAll(NAME)) found.add(name);
    }
  };
  for (const directory of directories) search(directory);
  return found;
}

function textOf(path: string): string {
  try {
    const bytes = readFileSync(path);
    const isCompressed = path.endsWith(".gz") && bytes[0] === GZIP_MAGIC;
    // A snapshot that a crash has cut short is read as far as it goes.
    return (isCompressed ? gunzipSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH }) : bytes).toString(
      "latin1",
    );
  } catch (error) {
    // A running server may have renamed the file.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}
