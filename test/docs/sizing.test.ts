import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { emptyDatabase } from "../../src/backup/snapshot-stream.ts";
import { WARNING_FULLNESS } from "../../src/core/memory/memory-guard.ts";
import { NO_CHANGE_SINK } from "../../src/core/tree/tree-types.ts";
import { WATCH_BYTES } from "../../src/core/watch/watch-table.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { CONNECTION_BYTES } from "../../src/server/memory/client-memory.ts";
import { WORK_LEVEL } from "../../src/server/memory/memory-arbiter.ts";
import {
  IO_THREAD_BYTES,
  ProcessBudget,
  processMemory,
  RUNTIME_BYTES,
} from "../../src/server/memory/process-budget.ts";

const UNITS: Record<string, number> = { B: 1, KiB: 2 ** 10, MiB: 2 ** 20 };
const SAMPLE = 1000;

/** Evaluates the formula of the installation guide. */
function advisedBytes(values: Record<string, number>): number {
  const guide = readFileSync(new URL("../../docs/guides/install.md", import.meta.url), "utf8");
  const [, base, factor, terms] = /^memory = (\d+ \w+) \+ (\d+) × \((.+)\)$/m.exec(guide)!;
  const numberOf = (word: string) => UNITS[word] ?? values[word] ?? Number(word);
  const product = (term: string) => term.split(/[ ×]+/).reduce((result, word) => result * numberOf(word), 1);
  return product(base!) + Number(factor) * terms!.split(" + ").reduce((sum, term) => sum + product(term), 0);
}

/** Measures a real tree of {@link SAMPLE} changed znodes. */
function sample(valueBytes: number, ephemeral: boolean, hasOwnAcls: boolean) {
  const { tree } = emptyDatabase();
  const empty = tree.memory();
  const data = new Uint8Array(valueBytes);
  let dataBytes = 0;
  for (let n = 1; n <= SAMPLE; n++) {
    const path = `/n${n}`;
    const acl = [{ perms: 31, id: { scheme: "digest", id: `user${hasOwnAcls ? n : 0}:${"h".repeat(28)}` } }];
    const header = { clientId: new Int64(1, 1), cxid: 0, zxid: n as Zxid, time: n, type: OpCode.create };
    tree.apply(
      header,
      { type: OpCode.create, path, data, acl, ephemeral, parentCVersion: n },
      NO_CHANGE_SINK,
    );
    tree.apply(header, { type: OpCode.setData, path, data, version: 1 }, NO_CHANGE_SINK);
    dataBytes += path.length - 1 + valueBytes;
  }
  const { usedBytes, heapBytes } = tree.memory();
  return { dataBytes, usedBytes: usedBytes - empty.usedBytes, heapBytes: heapBytes - empty.heapBytes };
}

it.each([
  ["empty znodes", 0, false, false],
  ["ephemerals", 30, true, false],
  ["values that just exceed a size class", 4097, false, false],
  ["large values", 8193, false, false],
  ["distinct ACLs", 10, false, true],
])(
  "the advised memory keeps a tree of %s below the warning level",
  (_, valueBytes, isEphemeral, hasOwnAcls) => {
    const { dataBytes, usedBytes, heapBytes } = sample(valueBytes, isEphemeral, hasOwnAcls);
    for (const znodes of [1000, 100_000, 2_000_000]) {
      for (const [connections, watches, ioThreads = 0] of [
        [0, 0, 8],
        [0, 0],
        [50_000, 5_000_000],
      ] as const) {
        const times = znodes / SAMPLE;
        const bytes = advisedBytes({
          data: dataBytes * times,
          znodes,
          ACLs: hasOwnAcls ? znodes : 1,
          connections,
          watches,
          ioThreads,
        });
        // Node.js gives half of a container's memory to the heap.
        const budget = new ProcessBudget(null, {
          ...processMemory(),
          bytes,
          heapBytes: bytes / 2,
          servers: new Set(),
        });
        budget.ioThreads = ioThreads;
        budget.release();
        const clientBytes =
          connections * CONNECTION_BYTES + watches * (WATCH_BYTES + 128) + ioThreads * IO_THREAD_BYTES;
        expect(RUNTIME_BYTES + usedBytes * times + clientBytes).toBeLessThan(WORK_LEVEL.share * bytes);
        expect(usedBytes * times).toBeLessThan(WARNING_FULLNESS * budget.treeBytesMax());
        expect(heapBytes * times).toBeLessThan(WARNING_FULLNESS * budget.heapBytesMax);
      }
    }
  },
);
