import type { TimeInterval } from "../reports/time-chart.ts";

const POINTS_MAX = 700;

/** Returns the intervals longer than `gapMs` in which no write was acknowledged, including at the start and the end. */
export function windowsWithoutService(
  acknowledgedAtMs: readonly number[],
  durationMs: number,
  gapMs: number,
): TimeInterval[] {
  const times = [0, ...acknowledgedAtMs.filter((atMs) => atMs < durationMs), durationMs];
  return times.slice(1).flatMap((toMs, i) => (toMs - times[i]! > gapMs ? [{ fromMs: times[i]!, toMs }] : []));
}

/**
 * Returns the writes per second over time. Each interval spans a whole number of write periods, so a steady load is
 * flat.
 */
export function throughput(
  acknowledgedAtMs: readonly number[],
  durationMs: number,
  intervalMs: number,
): [number, number][] {
  const stepMs = intervalMs * Math.ceil(Math.max(500, durationMs / POINTS_MAX) / intervalMs);
  const counts = new Uint32Array(Math.floor(durationMs / stepMs));
  for (const atMs of acknowledgedAtMs)
    if (atMs < counts.length * stepMs) counts[Math.floor(atMs / stepMs)]!++;
  return [...counts].map((writes, i) => [(i + 0.5) * stepMs, (writes * 1000) / stepMs]);
}

/** Whether two spans overlap. */
export function overlap(a: TimeInterval, b: TimeInterval): boolean {
  return a.fromMs < b.toMs && b.fromMs < a.toMs;
}
