import { createServer, type ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { ADMIN_LIMITS_DEFAULT as LIMITS } from "./limits.ts";

/** Longer than any usual scrape interval, so that Prometheus can keep its connection. */
const IDLE_MS = 120_000;

/** Serves HTTP on sockets that were accepted elsewhere. */
export interface MetricsPage {
  serve(socket: Duplex): void;
  close(): void;
}

function notFound(_path: string, response: ServerResponse): void {
  response.writeHead(404).end("Not found. The metrics are at /metrics.\n");
}

/**
 * Serves what `render` returns at `/metrics`, with the limits of the AdminServer.
 * @param checks health checks by path, which respond with 200 or 503
 */
export function createMetricsPage(
  contentType: string,
  render: () => string,
  checks: ReadonlyMap<string, () => boolean> = new Map(),
  otherPage = notFound,
): MetricsPage {
  const limits = {
    maxHeaderSize: LIMITS.headerBytesMax,
    headersTimeout: LIMITS.headerTimeoutMs,
    requestTimeout: LIMITS.requestTimeoutMs,
    connectionsCheckingInterval: LIMITS.slowCheckIntervalMs,
    keepAliveTimeout: IDLE_MS,
  };
  const server = createServer(limits, ({ url = "", method }, response) => {
    response.setHeader("content-type", contentType).setHeader("x-content-type-options", "nosniff");
    const path = url.split("?")[0]!;
    const isHealthy = checks.get(path)?.();
    if (path !== "/metrics" && isHealthy === undefined) otherPage(path, response);
    else if (method !== "GET" && method !== "HEAD") response.writeHead(405, { allow: "GET, HEAD" }).end();
    else if (isHealthy === undefined) response.end(render());
    else response.writeHead(isHealthy ? 200 : 503).end(isHealthy ? "ok\n" : "not ready\n");
  });
  server.timeout = IDLE_MS;
  // Node begins to enforce the time limits at this event, and this server never binds a port of its own.
  server.emit("listening");
  return {
    serve(socket) {
      server.emit("connection", socket);
      socket.resume();
    },
    close: () => void server.close(),
  };
}
