import { EventEmitter } from "node:events";
import fs from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { Duplex } from "node:stream";
import type { Timer } from "../../../src/base/ports.ts";

export const HOST = "127.0.0.1";
/** The delay in each direction. */
const LATENCY_MS = 1;

interface ConnectOptions {
  readonly port: number;
  readonly onread?: { readonly buffer: Uint8Array; callback(length: number, buffer: Uint8Array): void };
}

/** Is told of each write on one connection. */
export interface Tap {
  toServer(bytes: Buffer): void;
  toClient(bytes: Buffer): void;
}

/** One end of a connection in memory, with those members of a `net.Socket` that the product uses. */
class VirtualSocket extends Duplex {
  readonly remoteAddress = HOST;
  readonly remotePort: number;
  bytesWritten = 0;
  other: VirtualSocket | undefined;
  onWrite: ((bytes: Buffer) => void) | undefined;
  readonly #timer: Timer;

  constructor(timer: Timer, remotePort: number, allowHalfOpen: boolean) {
    super({ allowHalfOpen });
    this.#timer = timer;
    this.remotePort = remotePort;
  }

  unref(): this {
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  resetAndDestroy(): void {
    this.destroy();
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // The writer reuses its memory.
    const bytes = Buffer.from(chunk);
    this.bytesWritten += bytes.length;
    this.onWrite?.(bytes);
    if (bytes.length > 0) this.#send(bytes);
    done();
  }

  override _final(done: () => void): void {
    this.#send(null);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#send(null);
    done(error);
  }

  #send(bytes: Buffer | null): void {
    this.#timer.after(LATENCY_MS, () => this.other?.push(bytes));
  }
}

/** TCP in memory and on a virtual clock, for builds that run with `MENAGERIE_PLAIN_STREAMS`. Hosts are ignored. */
export class VirtualTcp {
  /** Returns the tap for a new connection to a port. */
  tap: (port: number) => Tap | undefined = () => undefined;
  readonly #timer: Timer;
  readonly #listeners = new Map<number, (socket: VirtualSocket) => void>();
  readonly #accepted = new Map<VirtualSocket, number>();
  #blocked: readonly number[] = [];
  #nextPort = 30_000;

  constructor(timer: Timer) {
    this.#timer = timer;
  }

  /** Replaces `connect` and `createServer` of `node:net` in this process for good. */
  install(): void {
    Object.assign(net, {
      connect: (options: ConnectOptions) => this.connect(options, this.tap(options.port)),
      createServer: (_options: object, accept: (socket: VirtualSocket) => void) => this.#createServer(accept),
    });
    // A server looks up its sockets in the kernel's tables, which know nothing of these.
    const { open } = fs;
    fs.open = (path, ...rest) =>
      String(path).startsWith("/proc/")
        ? Promise.reject(Object.assign(new Error(`${path} does not exist`), { code: "ENOENT" }))
        : open(path, ...rest);
    syncBuiltinESMExports();
  }

  /** Breaks the connections to these ports, and refuses new ones until the next call. */
  block(ports: readonly number[]): void {
    this.#blocked = ports;
    for (const [socket, port] of this.#accepted) if (ports.includes(port)) socket.destroy();
  }

  connect({ port, onread }: ConnectOptions, tap?: Tap): Duplex {
    const client = new VirtualSocket(this.#timer, port, false);
    if (onread !== undefined)
      client.on("data", (bytes: Buffer) => {
        for (let at = 0; at < bytes.length && !client.destroyed; at += onread.buffer.length)
          onread.callback(bytes.copy(onread.buffer, 0, at), onread.buffer);
      });
    this.#timer.after(LATENCY_MS, () => {
      if (client.destroyed) return;
      const accept = this.#listeners.get(port);
      if (accept === undefined || this.#blocked.includes(port)) {
        client.destroy(
          Object.assign(new Error(`port ${port} refuses connections`), { code: "ECONNREFUSED" }),
        );
        return;
      }
      const server = new VirtualSocket(this.#timer, this.#nextPort++, true);
      Object.assign(client, { other: server, onWrite: tap?.toServer });
      Object.assign(server, { other: client, onWrite: tap?.toClient });
      this.#accepted.set(server, port);
      server.once("close", () => this.#accepted.delete(server));
      accept(server);
      client.emit("connect");
    });
    return client;
  }

  #createServer(accept: (socket: VirtualSocket) => void): EventEmitter {
    let bound = 0;
    const server: EventEmitter = Object.assign(new EventEmitter(), {
      listen: ({ port }: { port: number }) => {
        bound = port;
        this.#listeners.set(port, accept);
        this.#timer.soon(() => server.emit("listening"));
        return server;
      },
      address: () => ({ address: HOST, port: bound }),
      close: () => this.#listeners.get(bound) === accept && this.#listeners.delete(bound),
    });
    return server;
  }
}
