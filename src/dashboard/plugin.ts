import { Readable } from "node:stream";
import type { FastifyInstance, FastifyRequest, RouteShorthandOptions } from "fastify";
import { SECURITY_HEADERS } from "../admin/http/request-origin.ts";
import type { Client } from "../client/index.ts";
import { CALLS, OPEN_CALLS, STREAMS } from "./calls.ts";
import { CallRejectedError, failureOf } from "./failure.ts";
import { LIMITS } from "./limits.ts";
import { guardCall } from "./login/request-guard.ts";
import { connected } from "./login/visitors.ts";
import { addPageRoutes } from "./page-routes.ts";
import { createServices, type PageCall, type Services } from "./services.ts";
import { type Failure, STREAM_END, TOKEN_HEADER } from "./shared/api.ts";
import type { DashboardSite } from "./site.ts";

const NEEDS_LOGIN =
  "Sign in to see znodes. If there is no user yet, create one with `menagerie init-admin USER`. To let every " +
  "visitor read what the ACLs allow, set admin.httpApi=readOnly.";

/** The dashboard as a fastify plugin: its static files, and one `POST /api/NAME` for each call. */
export async function dashboard(
  app: FastifyInstance,
  { site }: { readonly site: DashboardSite },
): Promise<void> {
  const services = createServices(site);
  app.addHook("onRequest", async (_request, reply) => void reply.headers(SECURITY_HEADERS));
  app.addHook("onClose", async () => {
    services.ensemble.stopSampling();
    await services.visitors.close();
  });
  app.setErrorHandler(async (error: Error & { statusCode?: number }, request, reply) => {
    // A visitor who leaves a page before the first line of a stream is no failure of the dashboard.
    if (isHangUp(error)) return reply.code(400).send();
    // Fastify's own errors about a request have a status.
    if (error.statusCode !== undefined && error.statusCode < 500) {
      const limit = error.statusCode === 413 ? ` (the limit is ${request.routeOptions.bodyLimit} bytes)` : "";
      return reply
        .code(error.statusCode)
        .send({ error: { code: "BADREQUEST", message: error.message + limit } });
    }
    const failure = explain(error, site);
    const status =
      error instanceof CallRejectedError ? error.status : failure.code === "INTERNAL" ? 500 : 200;
    return reply.code(status).send({ error: failure });
  });
  addPageRoutes(app);
  for (const [name, run] of Object.entries(CALLS)) {
    app.post(`/api/${name}`, routeOptions(name, services), async (request) => ({
      value: await run(callOf(name, request, services)),
    }));
  }
  for (const [name, run] of Object.entries(STREAMS)) {
    app.post(`/api/${name}`, routeOptions(name, services), async (request, reply) => {
      const body = Readable.from(linesOf(callOf(name, request, services), run), { objectMode: false });
      // By default, nginx would hold back the progress until its buffer is full.
      return reply.type("application/x-ndjson").header("X-Accel-Buffering", "no").send(body);
    });
  }
}

/** The checks run before the body is read, so that only operators can send a large one. */
function routeOptions(name: string, services: Services): RouteShorthandOptions {
  const isOpen = OPEN_CALLS.has(name);
  return {
    bodyLimit: isOpen ? LIMITS.readBodyBytesMax : LIMITS.writeBodyBytesMax,
    async onRequest(request) {
      await guardCall(request.raw, services.site);
      if (isOpen) return;
      if (services.site.isReadOnly)
        throw new CallRejectedError("READONLY", "This dashboard is configured to be read-only.", 403);
      if (callOf(name, request, services).operator === null) throw signInFirst();
    },
  };
}

function signInFirst(): CallRejectedError {
  return new CallRejectedError("SIGNEDOUT", "Sign in to make changes.", 403);
}

function callOf(name: string, request: FastifyRequest, services: Services): PageCall {
  const { site, visitors } = services;
  const caller = site.callerOf(request.raw);
  const token = String(request.headers[TOKEN_HEADER]);
  const checkAdmitted = (): void => {
    if (caller.rejection !== undefined) throw new CallRejectedError("NOTADMITTED", caller.rejection);
  };
  if (name === "signIn") checkAdmitted();
  return {
    ...services,
    caller,
    token,
    operator: visitors.signedIn(caller, token)?.operator ?? null,
    isLocal: caller.isLocal,
    validate: (table) => table.read((request.body ?? {}) as never, name),
    async client() {
      checkAdmitted();
      const visit = visitors.signedIn(caller, token);
      if (visit === undefined && !OPEN_CALLS.has(name)) throw signInFirst();
      if (visit === undefined && caller.needsLogin) throw new CallRejectedError("AUTHFAILED", NEEDS_LOGIN);
      return connected((visit ?? visitors.anonymous(caller)).client);
    },
  };
}

async function* linesOf(
  call: PageCall,
  run: (call: PageCall, client: Client) => AsyncIterable<unknown>,
): AsyncIterable<string> {
  try {
    for await (const value of run(call, await call.client())) {
      yield `${JSON.stringify({ value })}\n`;
      // This keeps the session from being closed as idle during a long walk.
      await call.client();
    }
    yield `${STREAM_END}\n`;
  } catch (error) {
    if (isHangUp(error)) return;
    yield `${JSON.stringify({ error: explain(error, call.site) })}\n`;
  }
}

/** Node throws these into the generator of a stream whose reader has gone. */
function isHangUp(error: unknown): boolean {
  return ["ERR_STREAM_PREMATURE_CLOSE", "ABORT_ERR"].includes(String((error as NodeJS.ErrnoException).code));
}

function explain(error: unknown, site: DashboardSite): Failure {
  const failure = failureOf(error);
  if (failure === undefined) site.log.error({ err: error }, "a call of the dashboard failed");
  return (
    failure ?? { code: "INTERNAL", message: "The dashboard failed unexpectedly. Its log has the details." }
  );
}
