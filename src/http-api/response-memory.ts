import type { FastifyReply } from "fastify";
import type { MemoryClaim, WorkingMemory } from "../base/working-memory.ts";

/** A path or a value exists as a string, in the JSON text, and in the socket's buffer. */
const COPIES = 4;
const ENTRY_BYTES = 100;

/** Counts the memory of a response that is assembled from many znodes, until it has been sent. */
export class ResponseMemory {
  readonly #claim: MemoryClaim;

  constructor(memory: WorkingMemory, { raw }: FastifyReply) {
    // A response that is not complete yet fails at its next addition instead.
    this.#claim = memory.claim("HTTP reply", () => void (raw.headersSent && raw.destroy()));
    if (raw.closed) this.#claim.release();
    else raw.once("close", () => this.#claim.release());
  }

  /** Announces an entry whose texts have this length. @throws MemoryShortageError */
  add(length: number): void {
    this.#claim.grow(ENTRY_BYTES + COPIES * length);
  }
}
