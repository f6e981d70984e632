// TCP on the internal handles of node:net. Creating and closing a `net.Socket` costs about as much as our server spends
// on a whole session, so a load generator that used them would mostly measure itself.
import { writeSync } from "node:fs";
import { getSystemErrorName } from "node:util";

interface Request {
  oncomplete(status: number): void;
}

/** Node's internal handle of a TCP socket. */
interface TcpHandle {
  readonly fd: number;
  onread(): void;
  connect(request: Request, address: string, port: number): number;
  setNoDelay(isOn: boolean): void;
  useUserBuffer(buffer: Buffer): void;
  readStart(): void;
  writeBuffer(request: Request, bytes: Buffer): number;
  close(done: () => void): void;
  reset(done: () => void): void;
}

interface Bindings {
  binding(name: "tcp_wrap"): {
    TCP: new (type: number) => TcpHandle;
    TCPConnectWrap: new () => Request;
    constants: { SOCKET: number };
  };
  binding(name: "stream_wrap"): {
    WriteWrap: new () => Request;
    streamBaseState: Int32Array;
    kReadBytesOrError: number;
    kLastWriteWasAsync: number;
  };
}

const internals = process as unknown as Bindings;
const { TCP, TCPConnectWrap, constants } = internals.binding("tcp_wrap");
const { WriteWrap, streamBaseState, kReadBytesOrError, kLastWriteWasAsync } =
  internals.binding("stream_wrap");

const LOOPBACK = "127.0.0.1";
const END_OF_FILE = -4095;
/** All sockets share this buffer, because each read is handled before the next one begins. */
const input = Buffer.alloc(256 * 1024);

/** Receives the events of a socket. */
export interface SocketListener {
  /** The first `count` bytes have arrived. They are valid during the call only. */
  received(bytes: Buffer, count: number): void;
  /** `error` is undefined if either side closed the connection cleanly. */
  closed(error: Error | undefined): void;
}

/** A TCP connection without a stream. */
export class HandleSocket {
  readonly #handle: TcpHandle;
  readonly #listener: SocketListener;
  /** The file descriptor, or -1 while connecting. */
  #fd = -1;
  #queuedWrites = 0;
  #isClosed = false;

  constructor(port: number, listener: SocketListener) {
    this.#listener = listener;
    this.#handle = new TCP(constants.SOCKET);
    this.#connect(port);
  }

  /** Sends the first `length` bytes. Unsent bytes are copied, so the caller may reuse its buffer immediately. */
  write(bytes: Uint8Array, length = bytes.length): void {
    if (this.#isClosed || length === 0) return;
    let sent = 0;
    try {
      if (this.#fd >= 0 && this.#queuedWrites === 0) sent = writeSync(this.#fd, bytes, 0, length);
    } catch {
      // The socket is full or broken. The queued write finds out which.
    }
    if (sent < length) this.#queue(Buffer.from(bytes.subarray(sent, length)));
  }

  /** Closes the connection and drops unsent data. */
  destroy(error?: Error): void {
    this.#end("close", error);
  }

  /** Breaks the connection with a TCP reset. */
  reset(): void {
    this.#end("reset", undefined);
  }

  #connect(port: number): void {
    const request = new TCPConnectWrap();
    request.oncomplete = (status) => {
      this.#check(status);
      if (!this.#isClosed) this.#startReading();
    };
    this.#check(this.#handle.connect(request, LOOPBACK, port));
  }

  #startReading(): void {
    const handle = this.#handle;
    this.#fd = handle.fd;
    handle.onread = () => {
      const count = streamBaseState[kReadBytesOrError]!;
      if (count > 0) this.#listener.received(input, count);
      else this.#check(count);
    };
    handle.setNoDelay(true);
    handle.useUserBuffer(input);
    handle.readStart();
  }

  #queue(bytes: Buffer): void {
    // The request references the bytes, so that they are not garbage-collected before they are sent.
    const request = Object.assign(new WriteWrap(), { bytes });
    request.oncomplete = (status) => {
      this.#queuedWrites--;
      this.#check(status);
    };
    this.#check(this.#handle.writeBuffer(request, bytes));
    if (streamBaseState[kLastWriteWasAsync]) this.#queuedWrites++;
  }

  #check(status: number): void {
    if (status < 0) this.destroy(status === END_OF_FILE ? undefined : new Error(getSystemErrorName(status)));
  }

  #end(how: "close" | "reset", error: Error | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#handle[how](() => this.#listener.closed(error));
  }
}
