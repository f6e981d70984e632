import { type Buffer, isUtf8 } from "node:buffer";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { ApiHost } from "../admin/api-host.ts";
import { oneOf } from "../base/arguments/index.ts";
import type { Client } from "../client/index.ts";
import { badRequest } from "./api-error.ts";
import type { Leases } from "./leases.ts";
import type { ApiCaller } from "./sessions.ts";

/** A request that has passed the checks of its origin and of its right to write. */
export interface ApiCall {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly host: ApiHost;
  readonly caller: ApiCaller;
  readonly leases: Leases;
  /** Runs `work` as the caller, in the session of the lease if one is given. */
  withClient<T>(work: (client: Client) => Promise<T>, lease?: string): Promise<T>;
}

/** A query parameter that is true by its mere presence, as in `?recursive`. */
export const flag = oneOf("", "true", "false", "1", "0").default("false");

/** The value of a {@link flag}. */
export function isSet(value: string): boolean {
  return value !== "false" && value !== "0";
}

/** Parses a body as JSON whatever its Content-Type is, because `curl -d` labels everything as a form. */
export function parseBody(bytes: Buffer): unknown {
  if (bytes.length === 0) return undefined;
  if (!isUtf8(bytes)) throw badRequest("The body is not UTF-8. Send JSON in that encoding.");
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch (error) {
    throw badRequest(`The body must be JSON, such as {"data": "text"}: ${(error as Error).message}`);
  }
}
