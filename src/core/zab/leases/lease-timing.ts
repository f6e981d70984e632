import type { JuteReader } from "../../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../../protocol/jute-writer.ts";

/** The settings from which a member derives the lengths of extensions and promises. */
export interface LeaseTiming {
  readonly tickMs: number;
  readonly syncLimitMs: number;
}

const BYTES = 8;

/** Appends the timing to a message or a file. */
export function writeTiming(writer: JuteWriter, timing: LeaseTiming | undefined): void {
  if (timing === undefined) return;
  writer.writeInt(timing.tickMs);
  writer.writeInt(timing.syncLimitMs / timing.tickMs);
}

/** Undefined if the bytes end before it, as in a lineage file that an earlier release has stored. */
export function readTiming(reader: JuteReader): LeaseTiming | undefined {
  if (reader.remaining < BYTES) return undefined;
  const tickMs = reader.readInt();
  return { tickMs, syncLimitMs: tickMs * reader.readInt() };
}
