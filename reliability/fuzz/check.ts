import { getHeapStatistics } from "node:v8";
import type { Target } from "./target.ts";

const MIB = 1024 * 1024;
/** How much the heap and the buffers together may grow while one input is read. */
const GROWTH_BYTES_MAX = 64 * MIB;

/** What went wrong with an input. */
export interface Problem {
  readonly kind: "crash" | "hang" | "allocation";
  readonly text: string;
}

function memoryBytes(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}

/** Gives a copy of `input` to the target, and checks for a crash and for a large allocation. */
export async function check(target: Target, input: Uint8Array): Promise<Problem | undefined> {
  const before = memoryBytes();
  try {
    await target.read(Buffer.from(input));
  } catch (error) {
    if (!target.rejections?.some((rejection) => error instanceof rejection))
      return { kind: "crash", text: (error as Error).stack ?? String(error) };
  }
  const growth = memoryBytes() - before;
  if (growth <= GROWTH_BYTES_MAX) return undefined;
  return { kind: "allocation", text: `${Math.round(growth / MIB)} MiB for ${input.length} bytes` };
}
