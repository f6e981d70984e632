import type { IncomingMessage, ServerResponse } from "node:http";

const deadlines = new WeakMap<IncomingMessage, NodeJS.Timeout>();

/**
 * Closes the connection if the body of the request is not complete in time. Node's own limit applies to all requests
 * alike, but the upload of an authorised restore needs much longer than anybody else may take.
 */
export function limitBodyTime(request: IncomingMessage, response: ServerResponse, timeoutMs: number): void {
  const { headers, socket } = request;
  if (headers["content-length"] === undefined && headers["transfer-encoding"] === undefined) return;
  const deadline = setTimeout(() => {
    if (request.complete) return;
    if (!response.headersSent) socket.write("HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n");
    socket.destroy();
  }, timeoutMs).unref();
  deadlines.set(request, deadline);
  request.once("close", () => clearTimeout(deadline));
}

/**
 * The body of a request as a stream. Reading it lifts the limit of {@link limitBodyTime}, so it must only be read for
 * an authorised caller. While it is read, a caller who sends nothing for `idleTimeoutMs` is disconnected.
 */
export async function* uploadOf(request: IncomingMessage, idleTimeoutMs: number): AsyncIterable<Uint8Array> {
  clearTimeout(deadlines.get(request));
  setIdleTimeout(request, idleTimeoutMs);
  try {
    // If the reader gives up, the connection must stay open for the error response.
    yield* request.iterator({ destroyOnReturn: false });
  } finally {
    setIdleTimeout(request, 0);
    request.resume();
  }
}

/** Sets how long the request's connection may be silent; 0 is no limit. An injected request has no real socket. */
export function setIdleTimeout({ socket }: IncomingMessage, timeoutMs: number): void {
  socket?.setTimeout?.(timeoutMs);
}
