import { Buffer } from "node:buffer";
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { AdminLimits } from "./limits.ts";

/** Creates a fastify instance with the AdminServer's limits. The time for a body is limited in `request-body.ts`. */
export async function createFastify(limits: AdminLimits, idleTimeoutMs: number): Promise<FastifyInstance> {
  // Loaded here, so that clients do not wait for this library when a server starts.
  const { default: fastify } = await import("fastify");
  const app = fastify({
    logger: false,
    bodyLimit: limits.bodyBytesMax,
    connectionTimeout: idleTimeoutMs,
    keepAliveTimeout: idleTimeoutMs,
    requestTimeout: limits.uploadTimeoutMs,
    frameworkErrors: rejectUnroutable,
    forceCloseConnections: true,
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
    routerOptions: { maxParamLength: limits.headerBytesMax },
    http: {
      maxHeaderSize: limits.headerBytesMax,
      headersTimeout: limits.headerTimeoutMs,
      connectionsCheckingInterval: limits.slowCheckIntervalMs,
    },
  });
  app.server.maxConnections = limits.connectionsMax;
  return app;
}

/** A URL that cannot be decoded reaches no route, but callers of the HTTP API rely on the form of its errors. */
function rejectUnroutable(error: FastifyError, { url }: FastifyRequest, reply: FastifyReply): void {
  const { code, message, statusCode = 400 } = error;
  const advice = "The URL is not percent-encoded UTF-8. Write a % in a name as %25.";
  const body =
    code === "FST_ERR_BAD_URL" && url.startsWith("/v1/")
      ? { error: { code: "BADARGUMENTS", message: advice } }
      : { error: "Bad Request", code, message, statusCode };
  // Fastify would add a charset to the type of anything but bytes.
  reply
    .code(statusCode)
    .type("application/json")
    .send(Buffer.from(JSON.stringify(body)));
}

/** Our routes have no schemas. Fastify's schema compilers are larger than the rest of it, so the build omits them. */
function noSchemas(): never {
  throw new Error("routes of the AdminServer have no schemas");
}
