import type { FastifyReply, FastifyRequest } from "fastify";
import type { ApiHost } from "../admin/api-host.ts";
import { oneOf } from "../base/arguments/index.ts";
import type { Client } from "../client/index.ts";
import type { EventFormatter } from "./event-formatter.ts";
import type { Leases } from "./leases.ts";
import type { ApiCaller } from "./sessions.ts";

/** A request that has passed the checks of its origin and of its right to write. */
export interface ApiCall {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly host: ApiHost;
  readonly caller: ApiCaller;
  readonly leases: Leases;
  readonly eventFormatter: EventFormatter;
  /** Runs `work` as the caller, in the session of the lease if one is given. */
  withClient<T>(work: (client: Client) => Promise<T>, lease?: string): Promise<T>;
}

/** A query parameter that is true by its mere presence, as in `?recursive`. */
export const flag = oneOf("", "true", "false", "1", "0").default("false");

/** The value of a {@link flag}. */
export function isSet(value: string): boolean {
  return value !== "false" && value !== "0";
}
