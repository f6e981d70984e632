import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import type { FastifyReply, FastifyRequest } from "fastify";
import { fastify } from "fastify";
import { onTestFinished } from "vitest";
import type { ApiHost } from "../../../src/admin/api-host.ts";
import type { DashboardHost } from "../../../src/admin/dashboard-host.ts";
import type { Client } from "../../../src/client/client.ts";
import { createServices, type PageCall } from "../../../src/dashboard/services.ts";
import type { Caller, DashboardSite } from "../../../src/dashboard/site.ts";
import type { ApiCall } from "../../../src/http-api/api-call.ts";
import { EventFormatter } from "../../../src/http-api/event-formatter.ts";
import { Leases } from "../../../src/http-api/leases.ts";
import { apiAccess } from "../../../src/server/admin/api-access.ts";
import { RecentChanges } from "../../../src/server/admin/change-feed.ts";
import { localAccess } from "../../../src/server/admin/local-access.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { idleClient } from "../clients/idle-client.ts";
import { type Overrides, override } from "../override.ts";
import { adminContext, CALLER } from "../servers/server-parts.ts";

/** A request on a socket that is not connected. */
export function httpRequest(overrides: Overrides<IncomingMessage> = {}): IncomingMessage {
  return override(new IncomingMessage(new Socket()), overrides);
}

export function httpResponse(overrides: Overrides<ServerResponse> = {}): ServerResponse {
  return override(new ServerResponse(httpRequest()), overrides);
}

/** What a server that has not started gives to the HTTP API. */
export function apiHost(overrides: Overrides<ApiHost> = {}): ApiHost {
  return override<ApiHost>(
    { ...apiAccess(adminContext(), () => []), log: SILENT_LOG, trustsForwardedFor: false },
    overrides,
  );
}

/** The same for the dashboard. It has no admin commands. */
export function dashboardHost(overrides: Overrides<DashboardHost> = {}): DashboardHost {
  const context = adminContext();
  const host: DashboardHost = {
    ...localAccess(context, new RecentChanges(context.hub)),
    log: SILENT_LOG,
    callerOf: () => CALLER,
    command: (name) => Promise.reject(new Error(`this test has no command ${name}`)),
  };
  return override(host, overrides);
}

/** A call of the HTTP API as its route gets it from fastify. Its work runs on `client`. */
export async function apiCall(
  overrides: Overrides<ApiCall>,
  client: Client = idleClient(),
): Promise<ApiCall> {
  const [app, host] = [fastify(), apiHost()];
  onTestFinished(() => app.close());
  const [request, reply] = await new Promise<[FastifyRequest, FastifyReply]>((resolve) => {
    app.get("/", (request, reply) => resolve([request, reply])).inject("/", () => {});
  });
  const call: ApiCall = {
    request,
    reply,
    host,
    caller: { ...CALLER, authorization: undefined },
    leases: new Leases(host),
    eventFormatter: new EventFormatter(),
    withClient: (work) => work(client),
  };
  return override(call, overrides);
}

/** A visitor of the dashboard, whose sessions never connect. */
export function pageCaller(overrides: Overrides<Caller> = {}): Caller {
  return override<Caller>(
    {
      address: "127.0.0.1",
      key: "browser",
      hasCertificate: false,
      isLocal: false,
      needsLogin: false,
      rejection: undefined,
      connect: () => idleClient(),
    },
    overrides,
  );
}

/** A dashboard without members. */
export function dashboardSite(overrides: Overrides<DashboardSite> = {}): DashboardSite {
  const site: DashboardSite = {
    isEmbedded: true,
    isReadOnly: false,
    log: SILENT_LOG,
    members: async () => [],
    allowedHosts: async () => [],
    callerOf: () => pageCaller(),
    changes: async () => ({ changes: [], cursor: 0, hasGap: false }),
  };
  return override(site, overrides);
}

/** A call of a dashboard page with this body. */
export function pageCall(body: object, overrides: Overrides<PageCall> = {}): PageCall {
  const call: PageCall = {
    ...createServices(dashboardSite()),
    caller: pageCaller(),
    token: "",
    operator: null,
    isLocal: false,
    work: {},
    validate: <T>(table: { read(body: unknown, call: string): T }) => table.read(body, "call"),
    client: async () => idleClient(),
  };
  return override(call, overrides);
}
