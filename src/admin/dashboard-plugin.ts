import type { FastifyPluginAsync } from "fastify";
import type { DashboardHost } from "./dashboard-host.ts";

/**
 * The dashboard. It gets a fastify instance of its own, and every request that is no command and no health check. The
 * published types must not import this file, because fastify is not a dependency of the package.
 */
export type DashboardPlugin = FastifyPluginAsync<{ readonly host: DashboardHost }>;
