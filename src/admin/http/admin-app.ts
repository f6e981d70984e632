import { Readable } from "node:stream";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { Log } from "../../base/ports.ts";
import type { ApiAccess, ApiPlugin } from "../api-host.ts";
import type { DashboardHost, LocalAccess } from "../dashboard-host.ts";
import type { DashboardPlugin } from "../dashboard-plugin.ts";
import type { AdminServices } from "./command.ts";
import { ADMIN_COMMANDS } from "./command-table.ts";
import { createFastify } from "./create-fastify.ts";
import { dashboardCommand } from "./dashboard-commands.ts";
import { HEALTH_CHECKS } from "./health.ts";
import { callerOf } from "./http-caller.ts";
import { type AdminTls, serveHttps } from "./https.ts";
import { JsonMap, type JsonValue, jsonPieces } from "./json.ts";
import { ADMIN_LIMITS_DEFAULT, type AdminLimits } from "./limits.ts";
import { limitBodyTime, setIdleTimeout, uploadOf } from "./request-body.ts";
import { isLocalProgram, markAsPublished } from "./request-origin.ts";
import { responseBody } from "./response-body.ts";
import { type CommandCall, runCommand } from "./run-command.ts";

/** What the HTTP application is built from. */
export interface AdminAppOptions extends AdminServices {
  /** Without it, the port serves plain HTTP. */
  readonly tls?: AdminTls | undefined;
  readonly dashboard?: Dashboard | undefined;
  readonly api?: Api | undefined;
  /** Renders the page `/metrics` for Prometheus. */
  readonly metricsPage?: (() => Promise<{ contentType: string; text: string }>) | undefined;
  readonly log: Log;
  /** `admin.commandURL`: begins with a slash. */
  readonly commandUrl: string;
  /** `admin.idleTimeout`: a connection that moves no byte for so long is closed. */
  readonly idleTimeoutMs: number;
  /** `IPAuthenticationProvider.usexforwardedfor`: the caller's address is the last one of X-Forwarded-For. */
  readonly trustsForwardedFor: boolean;
  /** `admin.publishedOnLoopback`. */
  readonly isPublishedOnLoopback?: boolean;
  /** Resolves one event-loop turn later, so that a long response does not keep requests waiting. */
  readonly nextTurn: () => Promise<void>;
  readonly limits?: AdminLimits;
}

interface Dashboard {
  readonly load: () => Promise<DashboardPlugin>;
  readonly access: LocalAccess;
}

interface Api {
  readonly load: () => Promise<ApiPlugin>;
  readonly access: ApiAccess;
  /** Connections for readers of the change feed, on top of the usual limit. */
  readonly readersMax: number;
}

type Handler = (request: FastifyRequest, reply: FastifyReply) => Promise<FastifyReply>;

/** Builds the HTTP application: the commands and their index, the health checks, the API and the dashboard. */
export async function createAdminApp(options: AdminAppOptions): Promise<FastifyInstance> {
  const limits = options.limits ?? ADMIN_LIMITS_DEFAULT;
  const { idleTimeoutMs, tls, dashboard, api } = options;
  const app = await createFastify(limits, idleTimeoutMs);
  if (tls !== undefined) serveHttps(app.server, tls);
  app.server.prependListener("request", (request, response) =>
    limitBodyTime(request, response, limits.requestTimeoutMs),
  );
  if (options.isPublishedOnLoopback) app.server.prependListener("request", markAsPublished);
  if (api !== undefined) {
    app.server.maxConnections += api.readersMax;
    const isApiPath = (path: string) => `${path}/`.startsWith("/v1/") && !isCommandPath(path, options);
    mountLazily(app, isApiPath, () => createApiApp(api, limits, options));
  }
  if (dashboard !== undefined) {
    mountLazily(
      app,
      (path) => !isCommandPath(path, options),
      () => createDashboardApp(dashboard, limits, options),
    );
  }
  app.removeAllContentTypeParsers();
  app.addContentTypeParser("*", { parseAs: "string" }, (_request, body, done) => done(null, body));
  addRoutes(app, options);
  addErrors(app, options);
  app.register(async (scope) => addUploadRoutes(scope, options));
  return app;
}

async function createApiApp(
  { load, access }: Api,
  limits: AdminLimits,
  options: AdminAppOptions,
): Promise<FastifyInstance> {
  const { log, trustsForwardedFor } = options;
  const app = await createFastify(limits, options.idleTimeoutMs);
  await app.register(await load(), { host: { ...access, log, trustsForwardedFor } }).ready();
  return app;
}

async function createDashboardApp(
  { load, access }: Dashboard,
  limits: AdminLimits,
  options: AdminAppOptions,
): Promise<FastifyInstance> {
  const host: DashboardHost = {
    ...access,
    log: options.log,
    callerOf: (request) => callerOf(request, options.trustsForwardedFor),
    command: (command, serverId) => dashboardCommand(options, command, serverId),
  };
  const app = await createFastify(limits, options.idleTimeoutMs);
  addErrors(app, options);
  await app.register(await load(), { host }).ready();
  return app;
}

/** `admin.commandURL` without a slash at the end: what `/<command>` is appended to. */
function rootOf({ commandUrl }: AdminAppOptions): string {
  return commandUrl.replace(/\/+$/, "");
}

function addRoutes(app: FastifyInstance, options: AdminAppOptions): void {
  const root = rootOf(options);
  const index: Handler = async (_request, reply) => {
    return reply.type("text/html;charset=utf-8").send(commandLinks(root));
  };
  for (const method of ["GET", "POST"] as const) {
    const command: Handler = (request, reply) =>
      runRoute(request, reply, (request.params as { "*": string })["*"], options);
    if (root !== "") app.route({ method, url: root, handler: index });
    app.route({ method, url: `${root}/`, handler: index });
    app.route({ method, url: `${root}/*`, handler: command });
  }
  const { metricsPage } = options;
  if (metricsPage !== undefined && root !== "/metrics") {
    app.get("/metrics", async (_request, reply) => {
      const { contentType, text } = await metricsPage();
      return reply.headers({ "content-type": contentType, "x-content-type-options": "nosniff" }).send(text);
    });
  }
  for (const [url, check] of Object.entries(HEALTH_CHECKS)) {
    const handler: Handler = async (_request, reply) => {
      const { status, body } = check(options.view);
      return sendJson(reply.header("Cache-Control", "no-store"), status, body, options);
    };
    // HAProxy checks with OPTIONS by default, so that method must report the health too.
    app.route({ method: ["GET", "HEAD", "OPTIONS"], url, handler });
  }
}

/** These routes have a scope of their own, in which fastify leaves the body unread. */
function addUploadRoutes(scope: FastifyInstance, options: AdminAppOptions): void {
  scope.removeAllContentTypeParsers();
  scope.addContentTypeParser("*", (_request, _payload, done) => done(null));
  for (const [primaryName, { aliases, takesStream }] of Object.entries(ADMIN_COMMANDS)) {
    for (const name of takesStream ? [primaryName, ...aliases] : []) {
      scope.post(`${rootOf(options)}/${name}`, (request, reply) => runRoute(request, reply, name, options));
    }
  }
}

function isCommandPath(path: string, options: AdminAppOptions): boolean {
  return `${path}/`.startsWith(`${rootOf(options)}/`);
}

function addErrors(app: FastifyInstance, options: AdminAppOptions): void {
  app.setNotFoundHandler(async (request, reply) => {
    const path = request.url.split("?")[0]!;
    if (!isCommandPath(path, options)) {
      return sendError(
        reply,
        404,
        `Not found: ${path}; the commands are below ${options.commandUrl}`,
        options,
      );
    }
    reply.header("Allow", "GET, HEAD, POST, OPTIONS");
    if (request.method === "OPTIONS") return reply.code(200).send("");
    const status = request.method === "TRACE" ? 403 : 405;
    return sendError(reply, status, `Method ${request.method} is not supported`, options);
  });
  app.setErrorHandler(async (error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    if (status < 500) return sendError(reply, status, error.message, options);
    options.log.error({ err: error, url: request.url }, "admin command failed");
    return sendError(reply, status, "The command failed; see the server's log", options);
  });
}

async function runRoute(
  request: FastifyRequest,
  reply: FastifyReply,
  name: string,
  options: AdminAppOptions,
): Promise<FastifyReply> {
  const { raw } = request;
  const call: CommandCall = {
    name,
    method: request.method === "POST" ? "POST" : "GET",
    parameters: firstValues(request.query as Readonly<Record<string, string | string[]>>),
    body: typeof request.body === "string" ? request.body : "",
    stream: uploadOf(raw, options.idleTimeoutMs),
    authorization: request.headers.authorization ?? null,
    caller: callerOf(raw, options.trustsForwardedFor),
    isLocalProgram: isLocalProgram(raw),
  };
  // A caller who waits for a large snapshot or restore is not idle.
  setIdleTimeout(raw, 0);
  const {
    status,
    fields,
    headers = {},
    file,
  } = await runCommand(call, options).finally(() => setIdleTimeout(raw, options.idleTimeoutMs));
  reply.headers(headers);
  if (file === undefined) return sendJson(reply, status, new JsonMap(fields), options);
  return reply
    .type("application/octet-stream")
    .headers(file.bytes === undefined ? {} : { "Content-Length": file.bytes })
    .send(Readable.from(file.read(), { objectMode: false }));
}

function sendJson(
  reply: FastifyReply,
  status: number,
  value: JsonValue,
  options: AdminAppOptions,
): FastifyReply {
  return reply
    .code(status)
    .header("Content-Type", "application/json")
    .send(responseBody(jsonPieces(value), options.nextTurn));
}

function sendError(
  reply: FastifyReply,
  status: number,
  error: string,
  options: AdminAppOptions,
): FastifyReply {
  return sendJson(reply, status, { error }, options);
}

function firstValues(query: Readonly<Record<string, string | string[]>>): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(query).map(([name, value]) => [
      name,
      typeof value === "string" ? value : (value[0] ?? ""),
    ]),
  );
}

/** Apache's index page: one link per line, primary names in alphabetical order. */
function commandLinks(root: string): string {
  const names = Object.keys(ADMIN_COMMANDS).sort();
  return names.map((name) => `<a href="${root}/${name}">${name}</a>\n<br/>\n`).join("");
}

/**
 * Passes requests on to the dashboard or the API, which is loaded at the first of them. Fastify accepts no plugin once
 * it listens, so each has an instance of its own. That also keeps its hooks and parsers away from the commands.
 */
function mountLazily(
  app: FastifyInstance,
  isItsPath: (path: string) => boolean,
  create: () => Promise<FastifyInstance>,
): void {
  let loading: Promise<FastifyInstance> | undefined;
  app.addHook("onRequest", async (request, reply) => {
    if (!request.is404 || !isItsPath(request.url.split("?")[0]!)) return;
    loading ??= create();
    const mounted = await loading;
    reply.hijack();
    mounted.routing(request.raw, reply.raw);
  });
  app.addHook("onClose", async () => {
    const mounted = await loading?.catch(() => undefined);
    await mounted?.close();
  });
}
