import { Readable } from "node:stream";
import type { FastifyInstance, FastifyReply, FastifyRequest, RouteShorthandOptions } from "fastify";
import { SECURITY_HEADERS } from "../admin/http/request-origin.ts";
import type { Client } from "../client/index.ts";
import { CALLS, OPEN_CALLS, STREAMS } from "./calls.ts";
import { CallRejectedError, failureOf } from "./failure.ts";
import { settlesWithin, withHeartbeats } from "./heartbeats.ts";
import { LIMITS } from "./limits.ts";
import { guardCall } from "./login/request-guard.ts";
import { connected } from "./login/visitors.ts";
import { addPageRoutes } from "./page-routes.ts";
import { createServices, type PageCall, type Services } from "./services.ts";
import { type Envelope, type Failure, type Heartbeat, STREAM_END, TOKEN_HEADER } from "./shared/api.ts";
import type { DashboardSite } from "./site.ts";

const NEEDS_LOGIN =
  "Sign in to see znodes. If there is no user yet, create one with `menagerie init-admin USER`. To let every " +
  "visitor read what the ACLs allow, set admin.httpApi=readOnly.";

/** The longest silence of a call with a single response, and of a streamed one, whose heartbeats carry its progress. */
const CALL_HEARTBEAT_MS = 5000;
const STREAM_HEARTBEAT_MS = 1000;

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
    app.post(`/api/${name}`, routeOptions(name, services), async (request, reply) => {
      const { call, keepSession } = runningCall(name, reply, services);
      const result = run(call).then((value: unknown) => ({ value }));
      const intervalMs = heartbeatMs(request, CALL_HEARTBEAT_MS);
      // A prompt failure keeps its HTTP status.
      if (await settlesWithin(result, intervalMs)) return result;
      // JSON may begin with white space.
      const heartbeat = (): string => {
        keepSession();
        return "\n";
      };
      return sendLines(
        reply,
        "application/json",
        withHeartbeats(lateResult(call, result), intervalMs, heartbeat),
      );
    });
  }
  for (const [name, run] of Object.entries(STREAMS)) {
    app.post(`/api/${name}`, routeOptions(name, services), async (request, reply) => {
      const { call, keepSession, progress } = runningCall(name, reply, services);
      const heartbeat = (): string => {
        keepSession();
        return `${JSON.stringify({ progress: progress() } satisfies Heartbeat)}\n`;
      };
      const intervalMs = heartbeatMs(request, STREAM_HEARTBEAT_MS);
      return sendLines(
        reply,
        "application/x-ndjson",
        withHeartbeats(linesOf(call, run), intervalMs, heartbeat),
      );
    });
  }
}

function sendLines(reply: FastifyReply, type: string, lines: AsyncIterable<string>): FastifyReply {
  const body = Readable.from(lines, { objectMode: false });
  // By default, nginx would hold back the progress until its buffer is full.
  return reply.type(type).header("X-Accel-Buffering", "no").send(body);
}

/** Heartbeats must come well within the connection's own idle timeout, however short that is configured. */
function heartbeatMs({ raw: { socket } }: FastifyRequest, usualMs: number): number {
  return Math.min(usualMs, (socket.timeout || Infinity) / 4);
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

interface RunningCall {
  readonly call: PageCall;
  /** The last text that the call has reported. */
  progress(): string;
  /** Keeps the call's session, if it has one, from being closed as idle. */
  keepSession(): void;
}

/** A call whose work ends when its caller has gone. */
function runningCall(name: string, reply: FastifyReply, services: Services): RunningCall {
  const gone = new AbortController();
  if (reply.raw.destroyed) gone.abort();
  reply.raw.once("close", () => reply.raw.writableFinished || gone.abort());
  let progress = "";
  let hasSession = false;
  const checked = callOf(name, reply.request, services);
  const call: PageCall = {
    ...checked,
    work: { signal: gone.signal, report: (text) => (progress = text) },
    client() {
      hasSession = true;
      return checked.client();
    },
  };
  return {
    call,
    progress: () => progress,
    // The work itself fails if its session has ended.
    keepSession: () => void (hasSession && checked.client().catch(() => {})),
  };
}

function callOf(name: string, request: FastifyRequest, services: Services): Omit<PageCall, "work"> {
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

async function* lateResult(call: PageCall, result: Promise<Envelope<unknown>>): AsyncIterable<string> {
  yield "\n";
  yield await result.then(JSON.stringify, (error: unknown) => failureLine(error, call));
}

async function* linesOf(
  call: PageCall,
  run: (call: PageCall, client: Client) => AsyncIterable<unknown>,
): AsyncIterable<string> {
  try {
    for await (const value of run(call, await call.client())) {
      // A piece outdates the last report.
      call.work.report?.("");
      yield `${JSON.stringify({ value })}\n`;
      // This keeps the session from being closed as idle during a long walk.
      await call.client();
    }
    yield `${STREAM_END}\n`;
  } catch (error) {
    yield failureLine(error, call);
  }
}

function failureLine(error: unknown, { site }: PageCall): string {
  return isHangUp(error) ? "\n" : `${JSON.stringify({ error: explain(error, site) })}\n`;
}

/** Whether an error, or its cause, only says that the caller has gone. */
function isHangUp(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  return code === "ERR_STREAM_PREMATURE_CLOSE" || error.name === "AbortError" || isHangUp(error.cause);
}

function explain(error: unknown, site: DashboardSite): Failure {
  const failure = failureOf(error);
  if (failure === undefined) site.log.error({ err: error }, "a call of the dashboard failed");
  return (
    failure ?? { code: "INTERNAL", message: "The dashboard failed unexpectedly. Its log has the details." }
  );
}
