import { writeSync } from "node:fs";
import { performance } from "../../base/real-time.ts";
import { type MemoryLimit, ownAnonymousBytes } from "./cgroup-room.ts";
import { memoryVerdict, shortageLine } from "./memory-verdict.ts";

const MIB = 1024 * 1024;
/** More than a process can allocate, so the readings become denser as the room shrinks. */
const BYTES_PER_MS = 16 * MIB;
/** A command such as `watch` keeps its size for days, and is then read less often. */
const IDLE_MS = 10_000;
const IDLE_BYTES_PER_MS = MIB;
const PAUSE_MS_MIN = 2;

/** What the main thread and the watching thread share. */
export interface GuardedCommand {
  readonly args: readonly string[];
  /** Its only element becomes 1 with the report, because both threads check while the second one starts. */
  readonly hasReported: Int32Array;
}

interface CheckResult {
  readonly ownBytes: number;
  readonly roomBytes: number;
  /** The time until the next check. */
  readonly pauseMs: number;
}

/** Returns a function that reads the limits. If one is near, it reports that and calls `stop`. */
export function memoryCheck(
  command: GuardedCommand,
  limits: readonly MemoryLimit[],
  stop: (verdict: "exit" | "kill") => void,
): () => CheckResult {
  let steady = { bytes: 0, sinceMs: 0 };
  return () => {
    const ownBytes = ownAnonymousBytes();
    const readings = limits.map((limit) => ({
      limitBytes: limit.bytes,
      roomBytes: limit.roomBytes(),
      ownBytes,
    }));
    for (const reading of readings) {
      const verdict = memoryVerdict(reading);
      if (verdict === "continue") continue;
      if (Atomics.exchange(command.hasReported, 0, 1) === 0) report(shortageLine(command.args, reading));
      stop(verdict);
    }
    if (Math.abs(ownBytes - steady.bytes) > MIB) steady = { bytes: ownBytes, sinceMs: performance.now() };
    const bytesPerMs = performance.now() - steady.sinceMs > IDLE_MS ? IDLE_BYTES_PER_MS : BYTES_PER_MS;
    const roomBytes = Math.min(...readings.map((reading) => reading.roomBytes));
    return { ownBytes, roomBytes, pauseMs: Math.max(PAUSE_MS_MIN, roomBytes / bytesPerMs) };
  };
}

function report(line: string): void {
  try {
    writeSync(2, line);
  } catch {
    // The command must end even if nobody reads its errors.
  }
}
