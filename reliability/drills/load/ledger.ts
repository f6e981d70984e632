import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../../src/client/index.ts";
import type { WriteCounts } from "../results/outcome.ts";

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

  async write(client: Client, source: WriteSource, data: string | Uint8Array = ""): Promise<void> {
    const name = `ack-${source[0]}${String(this.#next++).padStart(7, "0")}`;
    await client.create(`/${name}`, { data });
    this.acknowledged.add(name);
  }
}

export function countWrites(names: Iterable<string>): WriteCounts {
  const all = [...names];
  const scripted = all.filter((name) => name.startsWith("ack-s")).length;
  return { scripted, load: all.length - scripted };
}

/** The writes that occur in any file below these directories. No server may be running. */
export function writesInFiles(directories: readonly string[]): Set<string> {
  const found = new Set<string>();
  const search = (directory: string): void => {
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const path = join(directory, entry.name);
      if (entry.isDirectory()) search(path);
      else if (entry.isFile())
        for (const [name] of readFileSync(path, "latin1").matchAll(NAME)) found.add(name);
    }
  };
  for (const directory of directories) search(directory);
  return found;
}
