import { integer, strictOptions } from "../base/arguments/index.ts";
import { isCode } from "../protocol/is-code.ts";
import type { ApiCall } from "./api-call.ts";
import { type ApiLease, type LeaseState, leaseOf } from "./leases.ts";

const GRANT = strictOptions({ ttlMs: integer({ from: 1, to: 0x7fff_ffff, unit: "ms" }).default(30_000) });

/** `POST /v1/leases` */
export function grantLease({ request, reply, leases, caller }: ApiCall): Promise<ApiLease> {
  reply.code(201);
  return leases.grant(caller, GRANT.read(request.body, "The body").ttlMs);
}

/** `GET /v1/leases/{lease}` */
export function readLease(call: ApiCall): Promise<LeaseState> {
  strictOptions({}).validate(call.request.query, "The query");
  return call.withClient(async (client) => {
    // Another server may have granted or ended the lease a moment ago.
    await client.exists("/", { linearizable: true }).catch(unlessDenied);
    return call.leases.read(nameOf(call));
  });
}

function unlessDenied(error: unknown): void {
  if (!isCode(error, "NOAUTH")) throw error;
}

/** `PUT /v1/leases/{lease}` */
export function renewLease(call: ApiCall): Promise<ApiLease> {
  strictOptions({}).validate(call.request.body, "The body");
  return call.withClient(async (client) => leaseOf(client), nameOf(call));
}

/** `DELETE /v1/leases/{lease}` */
export async function revokeLease(call: ApiCall): Promise<void> {
  await call.leases.revoke(call.caller, nameOf(call));
  call.reply.code(204);
}

function nameOf({ request }: ApiCall): string {
  return (request.params as { lease: string }).lease;
}
