import { LOAD_SAMPLE_INTERVAL_MS } from "../../src/admin/insights.ts";
import type { Sample } from "../../src/monitor/types.ts";

/** Members take their samples at different times. This many empty slots after a sample are not yet an outage. */
const BRIDGED_SLOTS = 2;

/** Evenly spaced times that end at `now`. All charts and members share them. */
export function timeSlots(now: number, spanMs: number): number[] {
  const last = Math.ceil(now / LOAD_SAMPLE_INTERVAL_MS) * LOAD_SAMPLE_INTERVAL_MS;
  return Array.from(
    { length: spanMs / LOAD_SAMPLE_INTERVAL_MS + 1 },
    (_, slot) => last - spanMs + slot * LOAD_SAMPLE_INTERVAL_MS,
  );
}

/** One field of the samples by slot: null for a gap in the line, undefined for a slot that the line passes over. */
export function valuesIn(
  slots: readonly number[],
  samples: readonly Sample[],
  field: keyof Sample,
): (number | null | undefined)[] {
  const bySlot = new Map<number, number | null>();
  for (const sample of samples) {
    const slot = Math.ceil((sample.time - slots[0]!) / LOAD_SAMPLE_INTERVAL_MS);
    const values = [bySlot.get(slot), sample[field]].filter((value) => value != null);
    bySlot.set(slot, values.length === 0 ? null : Math.max(...values));
  }
  let lastFilled = Number.NEGATIVE_INFINITY;
  return slots.map((_, slot) => {
    if (bySlot.has(slot)) lastFilled = slot;
    return slot - lastFilled <= BRIDGED_SLOTS ? bySlot.get(slot) : null;
  });
}
