import type { Buffer } from "node:buffer";
import type { Server } from "node:net";
import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";

/** What lies below a `net.Socket` in Node.js. It is not a public interface, so it is checked before it is used. */
export interface TcpHandle {
  readonly fd: number;
  readonly bytesRead: number;
  /** Called after each read, also if it brought no bytes. It must return nothing. */
  onread: () => void;
  useUserBuffer(buffer: Buffer): void;
  readStart(): void;
  readStop(): void;
  getpeername(into: { address: string | undefined; port: number | undefined }): void;
  setNoDelay(isOn: boolean): void;
  setKeepAlive(isOn: boolean, delaySeconds: number): void;
  close(done: () => void): void;
}

interface ListeningHandle extends TcpHandle {
  onconnection: (status: number, accepted: TcpHandle) => void;
}

const METHODS: readonly (keyof ListeningHandle)[] = [
  "useUserBuffer",
  "readStart",
  "readStop",
  "getpeername",
  "setNoDelay",
  "setKeepAlive",
  "close",
  "onconnection",
];

/**
 * Passes the handle of each new connection to `accepted`, instead of a socket to the `connection` event. The event stays
 * in use on Windows, which has no descriptors, and in runtimes whose handles differ.
 */
export function acceptHandles(server: Server, accepted: (handle: TcpHandle) => void): Server {
  return server.once("listening", () => {
    const listening = (server as { _handle?: ListeningHandle })._handle;
    if (listening === undefined || !isUsable(listening)) return;
    const usual = listening.onconnection.bind(listening);
    listening.onconnection = (status, handle) => (status === 0 ? accepted(handle) : usual(status, handle));
  });
}

function isUsable(handle: ListeningHandle): boolean {
  const hasFields = USES_NODE_INTERNALS && handle.fd >= 0 && handle.bytesRead === 0 && "onread" in handle;
  return hasFields && METHODS.every((name) => typeof handle[name] === "function");
}
