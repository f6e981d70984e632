import { Buffer } from "node:buffer";
import type { Timer } from "../base/ports.ts";
import type { ConnectionOutput } from "../core/ready.ts";
import { FRAME_HEADER_BYTES } from "../protocol/frame.ts";
import { Xid } from "../protocol/opcode.ts";

/** The most connections that get only watch events in one turn. A write to a socket takes about 5 µs. */
export const EVENT_SENDS_PER_TURN = 256;
/** Writing this much takes longer than a small reply should wait. */
const LARGE_BYTES = 64 * 1024;

/**
 * Orders the outputs of a turn. Small replies go before large ones, and a watch event for thousands of connections is
 * spread over several turns. Each connection's own bytes stay in order, so to a client this is only a slower network.
 */
export class OutputPacer {
  readonly #timer: Timer;
  readonly #send: (output: ConnectionOutput) => void;
  /** By connection, longest waiting first. */
  readonly #deferred = new Map<number, ConnectionOutput[]>();
  #isDrainDue = false;

  constructor(timer: Timer, send: (output: ConnectionOutput) => void) {
    this.#timer = timer;
    this.#send = send;
  }

  send(outputs: readonly ConnectionOutput[]): void {
    const isWide = outputs.length > EVENT_SENDS_PER_TURN || this.#deferred.size > 0;
    let large: ConnectionOutput[] | undefined;
    for (let at = 0; at < outputs.length; at++) {
      const output = outputs[at]!;
      if (output.bytes.length >= LARGE_BYTES) (large ??= []).push(output);
      else if (isWide && hasOnlyEvents(output)) this.#defer(output);
      else this.#sendNow(output);
    }
    if (large !== undefined) for (const output of large) this.#sendNow(output);
    // A turn that has produced thousands of events is long enough without sending any.
    if (!this.#isDrainDue) this.#drainSoon();
  }

  /** Drops the deferred events. Their connections must be closed, and the clients then get them from `setWatches`. */
  stop(): void {
    this.#deferred.clear();
  }

  #defer(output: ConnectionOutput): void {
    const earlier = this.#deferred.get(output.connection);
    if (earlier === undefined) this.#deferred.set(output.connection, [output]);
    else earlier.push(output);
  }

  #sendNow(output: ConnectionOutput): void {
    if (this.#deferred.size > 0) this.#flush(output.connection);
    this.#send(output);
  }

  #flush(connection: number): void {
    const outputs = this.#deferred.get(connection);
    if (outputs === undefined) return;
    this.#deferred.delete(connection);
    if (outputs.length === 1) this.#send(outputs[0]!);
    else
      this.#send({ connection, bytes: Buffer.concat(outputs.map(({ bytes }) => bytes)), isClosing: false });
  }

  #drain(): void {
    let left = EVENT_SENDS_PER_TURN;
    for (const connection of this.#deferred.keys()) {
      if (left-- === 0) break;
      this.#flush(connection);
    }
    this.#drainSoon();
  }

  #drainSoon(): void {
    this.#isDrainDue = this.#deferred.size > 0;
    if (this.#isDrainDue) this.#timer.soon(() => this.#drain());
  }
}

function hasOnlyEvents({ bytes, isClosing }: ConnectionOutput): boolean {
  if (isClosing) return false;
  for (let at = 0; at < bytes.length; at += FRAME_HEADER_BYTES + intAt(bytes, at))
    if (intAt(bytes, at + FRAME_HEADER_BYTES) !== Xid.notification) return false;
  return true;
}

function intAt(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}
