/**
 * The ports: the interfaces through which all other code reaches the outside world. Production implements them with
 * Node in `server/start-server.ts` and `client/connect.ts`. The simulator uses virtual ones.
 */

import type { CertificateNames } from "./certificate-names.ts";

/** Two clocks read at the same time. */
export interface Instant {
  /** Monotonic milliseconds since an arbitrary origin; session expiry and all limits use it. */
  readonly elapsedMs: number;
  /** Wall clock, milliseconds since the Unix epoch; stamped into transactions (ctime, mtime), nothing else. */
  readonly wallMs: number;
  /** The machine's own wall clock, if `wallMs` can be the fake date of a test. It shows that the machine has slept. */
  readonly realWallMs?: number;
}

export interface Clock {
  now(): Instant;
}

export interface Timer {
  /** Calls `callback` once after at least `delayMs`; the returned function cancels it. */
  after(delayMs: number, callback: () => void): () => void;
  /** Calls `callback` after the I/O that is already waiting has been handled (one event-loop turn later). */
  soon(callback: () => void): void;
}

export interface Rng {
  /** Uniform in 0 … 2^32-1. */
  uint32(): number;
  /** Uniform integer in 0 … bound-1; `bound` 1 … 2^32. */
  below(bound: number): number;
  bytes(length: number): Uint8Array;
}

export type LogLevel = "debug" | "info" | "warn" | "error" | "fatal";

/** The shape of a pino logger, so that pino fits without an adapter. */
export interface Log {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  fatal(fields: object, message: string): void;
}

/** Why a disk operation failed; `code` is the operating system's name (`ENOSPC`, `EACCES`, `EIO`, `ENOENT`, …). */
export class DiskError extends Error {
  override readonly name = "DiskError";
  readonly code: string;
  readonly path: string;
  readonly operation: string;
  constructor(code: string, operation: string, path: string, detail?: string) {
    super(detail ?? `${operation} ${path} failed: ${code}`);
    this.code = code;
    this.operation = operation;
    this.path = path;
  }
}

/**
 * A file system, as little of it as storage needs. Every method rejects with {@link DiskError}.
 * Nothing is durable before `sync` (file contents) or `syncDirectory` (names) has resolved.
 */
export interface Disk {
  /** Names in the directory, unordered. Rejects with ENOENT when it does not exist. */
  list(directory: string): Promise<string[]>;
  makeDirectory(directory: string): Promise<void>;
  /** File size in bytes, or undefined when there is no such file. */
  size(path: string): Promise<number | undefined>;
  readFile(path: string): Promise<Uint8Array>;
  /** Opens an existing file for reading. */
  openRead(path: string): Promise<DiskReader>;
  /** Creates or empties the file; its writes are durable after `sync`. A new file gets `mode`, by default 0o640. */
  create(path: string, mode?: FileMode): Promise<DiskFile>;
  /** Creates or empties the file. Each write is durable when it resolves (O_DSYNC), which saves the call to `sync`. */
  createDurable(path: string): Promise<DiskFile>;
  /** Opens an existing file for writing without emptying it. */
  openWrite(path: string): Promise<DiskFile>;
  /** Replaces `to` if it exists, atomically. Both are in one directory. */
  rename(from: string, to: string): Promise<void>;
  /** Gives a file a second name in the same directory (a hard link). A disk without this method needs copies. */
  link?(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** The space that removing a file would free. A disk needs this only if that can differ from the size. */
  freedBytes?(path: string): Promise<number>;
  syncDirectory(directory: string): Promise<void>;
  /**
   * Locks `directory` for this server, or rejects with EBUSY and a detail that names who holds it. The lock is released
   * when the process exits, for whatever reason.
   */
  lock(directory: string): Promise<DiskLock>;
}

/** Permission bits, or a file whose permissions and owner are copied if it exists. */
export type FileMode = number | { readonly like: string };

export interface DiskReader {
  readonly size: number;
  /** Reads up to `into.length` bytes at `position`; returns how many were read, 0 at the end. */
  read(into: Uint8Array, position: number): Promise<number>;
  close(): Promise<void>;
}

export interface DiskFile {
  /** Writes all of `bytes` at `position`. The caller must not change `bytes` before it resolves. */
  write(bytes: Uint8Array, position: number): Promise<void>;
  /** Makes everything written so far durable (fdatasync). */
  sync(): Promise<void>;
  truncate(size: number): Promise<void>;
  close(): Promise<void>;
}

export interface DiskLock {
  release(): Promise<void>;
}

/** Where a link goes to or a listener is bound: a name or address without brackets, and a port. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** One end of an ordered byte stream between two servers. */
export interface NetLink {
  /** `address:port` of the other side, for log messages. */
  readonly remote: string;
  /** The verified certificate of the other side, if the link is encrypted and it presented one. */
  readonly certificate?: CertificateNames | undefined;
  /** Bytes written and not yet taken by the operating system. */
  readonly bufferedBytes: number;
  /** Queues bytes for sending. The caller must not change them afterwards. Does nothing on a closed link. */
  write(bytes: Uint8Array): void;
  /** Sends the queued bytes now, instead of at the end of this turn of the event loop. */
  flush(): void;
  /** Calls back once, when {@link bufferedBytes} has become small; never after the link is closed. */
  whenDrained(callback: () => void): void;
  pause(): void;
  resume(): void;
  /** Closes after the queued bytes have been sent. The handler's `closed` is still called. */
  close(): void;
  /** Closes at once; what was written may be lost. The handler's `closed` is still called. */
  destroy(): void;
}

export interface NetLinkHandler {
  /** `bytes` is valid only during the call, because the link reuses the memory. */
  received(bytes: Uint8Array): void;
  /** Called exactly once, also for a link that this side closed. `reason` is a sentence for a person. */
  closed(reason: string): void;
}

export interface NetListener {
  /** The bound port. */
  readonly port: number;
  /** A sentence for each address of the host's name that could not be bound, while others could. */
  readonly unbound?: readonly string[];
  /** Stops accepting. Links that were accepted stay open. */
  close(): Promise<void>;
}

export interface PeerDialOptions {
  /** A host name is resolved again for every dial. If that fails or is slow, its previous addresses are used. */
  readonly to: Endpoint;
  /** Returns an address to try while those of the name do not connect. Certificates are not compared with it. */
  readonly fallbackAddress?: (() => string | undefined) | undefined;
  readonly timeoutMs: number;
  readonly hasTcpKeepAlive?: boolean;
}

/** Streams between servers: TCP in production, a simulated network in `sim/`. */
export interface Network {
  /** Rejects when the endpoint cannot be bound, with a message that says which and why. `host` null = every address. */
  listen(
    at: {
      readonly host: string | null;
      readonly port: number;
      readonly backlog?: number;
      readonly hasTcpKeepAlive?: boolean;
    },
    accepted: (link: NetLink) => NetLinkHandler,
  ): Promise<NetListener>;
  /** Calls either `opened` or `failed`, once and asynchronously. The returned function cancels the attempt. */
  dial(
    options: PeerDialOptions,
    opened: (link: NetLink) => NetLinkHandler,
    failed: (reason: string) => void,
  ): () => void;
  /**
   * Looks a host up ahead of a dial, which uses the result if the name service has failed by then. Rejects if it fails.
   */
  refreshName?(host: string): Promise<void>;
}
