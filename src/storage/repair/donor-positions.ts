import type { Zxid } from "../../protocol/zxid.ts";
import type { FramedRecord } from "./framed-records.ts";

/**
 * How far each server's log has been read. Every donor is read separately, because one with a gap or with txns that
 * were never committed would otherwise lead the others past the records that are needed.
 */
export class DonorPositions {
  readonly #start: Zxid;
  readonly #bytesMax: number;
  readonly #positions = new Map<number, { readonly zxid: Zxid; readonly bytes: number }>();

  /** Reads the records above `start`, until a donor has sent `bytesMax`. */
  constructor(start: Zxid, bytesMax: number) {
    this.#start = start;
    this.#bytesMax = bytesMax;
  }

  /** The last record that the server has sent. */
  lastFrom(sid: number): Zxid | undefined {
    return this.#positions.get(sid)?.zxid;
  }

  /** The records above this zxid are wanted next. Undefined if the server has sent enough. */
  wantedFrom(sid: number): Zxid | undefined {
    const { zxid, bytes } = this.#positions.get(sid) ?? { zxid: this.#start, bytes: 0 };
    return bytes <= this.#bytesMax ? zxid : undefined;
  }

  /** Notes a record. Returns false if the server has sent it before. */
  advance(sid: number, { zxid, frame }: FramedRecord): boolean {
    const position = this.#positions.get(sid);
    if (zxid <= (position?.zxid ?? this.#start)) return false;
    this.#positions.set(sid, { zxid, bytes: (position?.bytes ?? 0) + frame.length });
    return true;
  }

  /** Starts again, because the server may have repaired a gap of its own. */
  rewind(sid: number): void {
    this.#positions.delete(sid);
  }
}
