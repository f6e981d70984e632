import type { Buffer } from "node:buffer";
import type { FastifyInstance, FastifyReply, FastifyRequest, HTTPMethods } from "fastify";
import type { ApiHost, ApiPlugin } from "../admin/api-host.ts";
import { callerOf } from "../admin/http/http-caller.ts";
import { isLocal, SECURITY_HEADERS } from "../admin/http/request-origin.ts";
import type { ApiCall } from "./api-call.ts";
import { ApiError, apiErrorOf, badRequest } from "./api-error.ts";
import { guardAgainstOtherSites } from "./browser-guard.ts";
import { EventFormatter } from "./event-formatter.ts";
import { history } from "./history-route.ts";
import { grantLease, readLease, renewLease, revokeLease } from "./lease-routes.ts";
import { Leases } from "./leases.ts";
import { OPEN_API } from "./open-api.ts";
import { parseBody } from "./request-bodies.ts";
import { type ApiCaller, SharedSessions } from "./sessions.ts";
import { watch } from "./watch-route.ts";
import { createZnode, deleteZnode, getZnode, multi, putZnode } from "./znode-routes.ts";

/** Every route of the API. `open-api.ts` describes them, and a test compares the two. */
export const ROUTES: readonly (readonly [HTTPMethods, string, (call: ApiCall) => Promise<unknown>])[] = [
  ["GET", "/v1/znodes", getZnode],
  ["GET", "/v1/znodes/*", getZnode],
  ["PUT", "/v1/znodes/*", putZnode],
  ["POST", "/v1/znodes/*", createZnode],
  ["DELETE", "/v1/znodes/*", deleteZnode],
  ["POST", "/v1/multi", multi],
  ["POST", "/v1/leases", grantLease],
  ["GET", "/v1/leases/:lease", readLease],
  ["PUT", "/v1/leases/:lease", renewLease],
  ["DELETE", "/v1/leases/:lease", revokeLease],
  ["GET", "/v1/watch", watch],
  ["GET", "/v1/history/:ask", history],
  ["GET", "/v1/openapi.json", async () => OPEN_API],
];

/** The scheme `digest` is missing here, because it accepts any made-up password. The ACL of `/` verifies an administrator's. */
const VERIFIED_SCHEMES = ["sasl", "x509", "super"];
const NEEDS_LOGIN =
  "Znodes over HTTP need a SASL login, a certificate or an administrator, as with curl -u USER:PASSWORD. " +
  "`menagerie init-admin USER` creates the first. To rely on ACLs alone, set admin.httpApi=readOnly for reads, or " +
  "admin.httpApi=on for writes too.";
const CONDITION_HEADERS = ["If-Match", "If-None-Match", "If-Unmodified-Since"];

/** The HTTP API below `/v1` of the AdminServer (docs/reference/http-api.md). */
export const apiPlugin: ApiPlugin = async (app, { host }) => {
  const sessions = new SharedSessions(host);
  const leases = new Leases(host);
  const eventFormatter = new EventFormatter();
  app.addHook("onClose", () => sessions.close());
  // The checks run before the body is read, so that only those who may write can send a large one.
  app.addHook("onRequest", async (request, reply) => {
    admit(request, reply.headers(SECURITY_HEADERS), host);
    if (request.method === "OPTIONS") return reply.code(204).send();
    if (request.is404) throw noRoute(request);
    if (request.method !== "GET") await admitWrite(request, host);
    if (needsLogin(request, host)) await requireLogin(request, host, sessions);
    return undefined;
  });
  app.removeAllContentTypeParsers();
  // Only a PUT may have a body that is not JSON, because the form of another site cannot send one.
  app.addContentTypeParser("*", { parseAs: "buffer" }, async (request: FastifyRequest, body: Buffer) =>
    request.method === "PUT" && request.routeOptions.url === "/v1/znodes/*" ? body : parseBody(body),
  );
  addErrors(app, host);
  for (const [method, url, run] of ROUTES) {
    const handler = async (request: FastifyRequest, reply: FastifyReply) => {
      const caller = senderOf(request, host);
      const withClient: ApiCall["withClient"] = async (work, lease) => {
        await checkServing(host);
        return lease === undefined
          ? sessions.use(caller, ({ client }) => work(client))
          : leases.use(caller, lease, work);
      };
      return run({ request, reply, host, caller, leases, eventFormatter, withClient });
    };
    // Base64 and JSON escapes make a body larger than the request that it represents.
    app.route({ method, url, handler, bodyLimit: 2 * host.requestBytesMax, exposeHeadRoute: false });
  }
};

function senderOf({ raw, headers }: FastifyRequest, host: ApiHost): ApiCaller {
  return { ...callerOf(raw, host.trustsForwardedFor), authorization: headers.authorization };
}

function admit(request: FastifyRequest, reply: FastifyReply, host: ApiHost): void {
  if (host.mode === "off")
    throw new ApiError(403, "DISABLED", "The HTTP API is turned off. See admin.httpApi.");
  guardAgainstOtherSites(request, reply, host);
  const rejection = host.rejection(senderOf(request, host));
  if (rejection !== undefined) throw new ApiError(403, "NOTADMITTED", rejection);
}

async function admitWrite(request: FastifyRequest, host: ApiHost): Promise<void> {
  if (host.mode === "readOnly")
    throw new ApiError(403, "READONLY", "The HTTP API is read-only. See admin.httpApi.");
  if (request.method === "POST" && Object.keys(request.query as object).length > 0)
    throw badRequest("A POST takes no query. Put the parameters into its JSON body, or use PUT for ?raw.");
  // Ignoring a condition would overwrite what the caller wanted to protect.
  const condition = CONDITION_HEADERS.find((name) => name.toLowerCase() in request.headers);
  if (condition !== undefined)
    throw badRequest(
      `${condition} is not supported. Give a "version", or use POST to create only a missing znode.`,
    );
  await checkServing(host);
}

/** A firewall may open the admin port to probes and monitoring, which cannot reach the client port. */
function needsLogin({ method, raw, routeOptions }: FastifyRequest, host: ApiHost): boolean {
  if (host.mode === "on" || (host.trustsLocalCallers && isLocal(raw))) return false;
  return method !== "GET" || !(host.admitsAnonymousReads || routeOptions.url === "/v1/openapi.json");
}

async function requireLogin(request: FastifyRequest, host: ApiHost, sessions: SharedSessions): Promise<void> {
  await checkServing(host);
  const isVerified = await sessions.use(
    senderOf(request, host),
    async ({ client, identities }) =>
      identities.some(({ scheme }) => VERIFIED_SCHEMES.includes(scheme)) ||
      host.isAdministrator(String(client.session?.id)),
  );
  if (!isVerified) throw new ApiError(403, "UNPROVEN", NEEDS_LOGIN);
}

async function checkServing(host: ApiHost): Promise<void> {
  await host.afterElection();
  if (!host.isServing())
    throw new ApiError(
      503,
      "UNAVAILABLE",
      "This server has no leader or is stopping. Try again, or use another one.",
    );
}

function noRoute({ method, url }: FastifyRequest): ApiError {
  const routes = ROUTES.map((route) => `${route[0]} ${route[1]}`).join(", ");
  return new ApiError(404, "NOROUTE", `The API has no ${method} ${url.split("?")[0]}. It has ${routes}.`);
}

function addErrors(app: FastifyInstance, host: ApiHost): void {
  app.setErrorHandler(async (error: Error, request, reply) => {
    const { status, code, message, details } = apiErrorOf(error) ?? otherError(error, request, host);
    if (status === 401) reply.header("www-authenticate", 'Basic realm="Menagerie", charset="UTF-8"');
    return reply.code(status).send({ error: { code, message, ...details } });
  });
  // This makes the plugin's hooks run for unknown routes too.
  app.setNotFoundHandler((request) => Promise.reject(noRoute(request)));
}

/** Fastify's own errors about a request have a status. Anything else is a bug. */
function otherError(
  error: Error & { statusCode?: number },
  { routeOptions }: FastifyRequest,
  { log }: ApiHost,
): ApiError {
  const { statusCode = 500 } = error;
  if (statusCode === 413)
    return new ApiError(
      413,
      "TOOLARGE",
      `The body is over the limit of ${routeOptions.bodyLimit} bytes, which is twice jute.maxbuffer.`,
    );
  if (statusCode < 500) return badRequest(error.message);
  log.error({ err: error, route: routeOptions.url }, "a request to the HTTP API failed");
  return new ApiError(500, "INTERNAL", "The request failed unexpectedly. The server's log has the details.");
}
