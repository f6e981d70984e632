import { Buffer } from "node:buffer";
import { USES_NODE_INTERNALS } from "../base/node-internals.ts";

type BufferClass = new (memory: ArrayBufferLike, offset: number, length: number) => Buffer;

/** The class that Node.js itself creates views with. Other runtimes may have none. */
const species = (Buffer as { [Symbol.species]?: unknown })[Symbol.species];
const View =
  USES_NODE_INTERNALS && typeof species === "function" && species !== Buffer
    ? (species as BufferClass)
    : undefined;

/**
 * Returns a Buffer over a part of `memory`. `subarray` and `Buffer.from` take more than twice as long, because they
 * call into the runtime to fetch or check the ArrayBuffer.
 */
export function bufferView(memory: ArrayBufferLike, offset: number, length: number): Buffer {
  return View === undefined ? Buffer.from(memory, offset, length) : new View(memory, offset, length);
}
