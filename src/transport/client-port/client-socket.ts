import type { Buffer } from "node:buffer";

/** Receives data from a socket. The next read of any socket overwrites `bytes`. */
export type OnBytes = (bytes: Buffer) => void;

/** The part of a `net.Socket` that a client's connection uses. The names mean what they mean there. */
export interface ClientSocket {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly writableLength: number;
  readonly destroyed: boolean;
  /** Whether the memory of the latest write is free, although some of its bytes are pending. `net.Socket` lacks it. */
  readonly hasCopiedRest?: boolean;
  write(bytes: Uint8Array): boolean;
  pause(): void;
  resume(): void;
  destroy(): void;
  destroySoon(): void;
  end(): void;
  resetAndDestroy(): void;
  on(event: "end" | "drain" | "close", listener: () => void): ClientSocket;
  on(event: "error", listener: (error: Error) => void): void;
  once(event: "drain", listener: () => void): void;
  off(event: "drain" | "close", listener: () => void): ClientSocket;
}
