import { Socket } from "node:net";
import { vi } from "vitest";

/** A socket whose state and events the test sets. It records writes without copying them. */
export class FakeSocket extends Socket {
  override writableLength = 0;
  override writableEnded = false;
  heldBytes = 0;
  override destroyed = false;
  isReading = true;
  override errored: Error | null = null;
  /** The names of the calls that close it. */
  readonly closes: string[] = [];
  override readonly write = vi.fn((_bytes: Uint8Array, ..._rest: unknown[]) => this.writableLength === 0);
  arrive: (bytes: Buffer) => void = () => {};
  heldChanged: () => void = () => {};

  constructor() {
    super({ allowHalfOpen: true });
  }

  deliverTo(arrive: (bytes: Buffer) => void, heldChanged = () => {}): this {
    return Object.assign(this, { arrive, heldChanged });
  }

  override readonly pause = (): this => Object.assign(this, { isReading: false });
  override readonly resume = (): this => Object.assign(this, { isReading: true });
  override readonly unref = (): this => this;
  override readonly end = () => this.#close("end", "writableEnded");
  override readonly destroySoon = () => this.#close("destroySoon", "writableEnded");
  override readonly destroy = () => this.#close("destroy", "destroyed");
  override readonly resetAndDestroy = () => this.#close("reset", "destroyed");

  #close(name: string, flag: "writableEnded" | "destroyed"): this {
    this.closes.push(name);
    this[flag] = true;
    return this;
  }
}

/** A frame with a payload of `length` equal bytes. */
export function filledFrame(length: number, byte = 1): Buffer {
  const frame = Buffer.alloc(4 + length, byte);
  frame.writeInt32BE(length);
  return frame;
}
