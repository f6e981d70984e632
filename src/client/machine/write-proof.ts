import type { MultiResult } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { NoOperation } from "../../protocol/operations/operation.ts";
import { type Call, CallState } from "./call.ts";
import { isChange } from "./is-change.ts";

/**
 * Records when a quorum last confirmed the session. A write that succeeds was committed after its call began, whereas a
 * server that is cut off can answer reads and pings. One write at a time is sampled.
 */
export class WriteProof {
  /** When the last successful sample was submitted, in monotonic milliseconds. */
  confirmedMs: number = Number.NEGATIVE_INFINITY;
  #sample: Call | null = null;
  #submittedMs = 0;

  submitted(call: Call, nowMs: number): void {
    if (this.#sample !== null || (call.op !== OpCode.multi && !isChange(call.op))) return;
    this.#sample = call;
    this.#submittedMs = nowMs;
  }

  /** Call it before settled calls are delivered. */
  settle(): void {
    const call = this.#sample;
    if (call?.state !== CallState.settled) return;
    this.#sample = null;
    if (call.error === null && isCommitted(call)) this.confirmedMs = this.#submittedMs;
  }
}

/** A multi reports its failure in its results. */
function isCommitted({ op, value }: Call): boolean {
  if (op !== OpCode.multi) return true;
  const results = value as readonly MultiResult[];
  return results.length > 0 && results.every(({ type }) => type !== NoOperation.error);
}
