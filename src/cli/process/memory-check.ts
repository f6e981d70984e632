import { writeSync } from "node:fs";
import { ifReadable, type MemoryLimit, memoryLimits, numberIn, readText } from "../../base/memory-limits.ts";
import { performance } from "../../base/real-time.ts";
import { isShort, memoryVerdict, SMALL_BYTES, shortageLine } from "./memory-verdict.ts";

const MIB = 1024 * 1024;
/** More than a process can allocate, so the readings become denser as the room shrinks. */
const BYTES_PER_MS = 16 * MIB;
/** A command such as `watch` keeps its size for days. Only that size is then read. */
const IDLE_MS = 10_000;
/** An idle shell can begin to grow at any moment, so its pause also depends on the room that was last seen. */
const IDLE_BYTES_PER_MS = MIB;
const IDLE_PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 1000;
/** Less growth does not end that state. The garbage of dense readings alone adds over 1 MiB in that time. */
const STEADY_BYTES = 4 * MIB;
/** Growth counts from the command's size between one and two of these intervals before the room became short. */
const GROWTH_MS = 2000;
const LIMITS_AGE_MS_MAX = 1000;
const PAUSE_MS_MIN = 2;
/** A small command is not stopped, however little room there is. */
const SMALL_PAUSE_MS_MIN = 20;

/** What the main thread and the watching thread share. */
export interface GuardedCommand {
  readonly args: readonly string[];
  /** Its only element becomes 1 with the report, because both threads check while the second one starts. */
  readonly hasReported: Int32Array;
  /** See {@link CheckResult}. The thread continues from it. */
  readonly earlierBytes?: number;
}

interface CheckResult {
  readonly ownBytes: number;
  /** The size from which the command's growth counts. */
  readonly earlierBytes: number;
  /** Undefined for an idle command. */
  readonly roomBytes?: number;
  /** The time until the next check. */
  readonly pauseMs: number;
}

/** What a check reads. */
export interface MemoryProbes {
  /** Undefined if they cannot be read at the moment. */
  limits(): readonly MemoryLimit[] | undefined;
  /** The memory that this process has allocated, without its mapped files. */
  ownBytes(): number;
  nowMs(): number;
}

const PROBES: MemoryProbes = {
  limits: () => ifReadable(memoryLimits),
  ownBytes: () => numberIn(readText("/proc/self/status") ?? "", "RssAnon:") * 1024,
  nowMs: () => performance.now(),
};

/** Returns a function that reads the limits. If the command grows towards one, it reports that and calls `stop`. */
export function memoryCheck(
  command: GuardedCommand,
  stop: (verdict: "exit" | "kill") => void,
  probes: MemoryProbes = PROBES,
): () => CheckResult {
  let limits = { all: probes.limits() ?? [], atMs: probes.nowMs() };
  let steady = { bytes: 0, sinceMs: probes.nowMs() };
  let earlierBytes = command.earlierBytes ?? 0;
  let recent = { bytes: earlierBytes, atMs: probes.nowMs() };
  let idlePauseMs = IDLE_PAUSE_MS_MIN;
  return () => {
    const nowMs = probes.nowMs();
    // A reading can fail while no file descriptor is free.
    const ownBytes = probes.ownBytes() || steady.bytes;
    if (ownBytes > steady.bytes + STEADY_BYTES) steady = { bytes: ownBytes, sinceMs: nowMs };
    steady.bytes = Math.min(steady.bytes, ownBytes);
    if (nowMs - steady.sinceMs > IDLE_MS) return { ownBytes, earlierBytes, pauseMs: idlePauseMs };
    if (nowMs - limits.atMs > LIMITS_AGE_MS_MAX) limits = { all: probes.limits() ?? limits.all, atMs: nowMs };
    const readings = limits.all.map((limit) => ({
      limitBytes: limit.bytes,
      roomBytes: limit.roomBytes(),
      ownBytes,
      grownBytes: ownBytes - earlierBytes,
    }));
    for (const reading of readings) {
      const verdict = memoryVerdict(reading);
      if (verdict === "continue") continue;
      if (Atomics.exchange(command.hasReported, 0, 1) === 0) report(shortageLine(command.args, reading));
      stop(verdict);
    }
    // While the room is short, all growth adds up, so that a slow one is noticed too.
    if (nowMs - recent.atMs > GROWTH_MS && !readings.some(isShort)) {
      earlierBytes = recent.bytes;
      recent = { bytes: ownBytes, atMs: nowMs };
    }
    const roomBytes = Math.min(...readings.map((reading) => reading.roomBytes));
    const pauseMsMin = ownBytes < SMALL_BYTES ? SMALL_PAUSE_MS_MIN : PAUSE_MS_MIN;
    const pauseMs = Math.min(PAUSE_MS_MAX, Math.max(pauseMsMin, roomBytes / BYTES_PER_MS));
    idlePauseMs = Math.min(PAUSE_MS_MAX, Math.max(IDLE_PAUSE_MS_MIN, roomBytes / IDLE_BYTES_PER_MS));
    return { ownBytes, earlierBytes, roomBytes, pauseMs };
  };
}

function report(line: string): void {
  try {
    writeSync(2, line);
  } catch {
    // The command must end even if nobody reads its errors.
  }
}
