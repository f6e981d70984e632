import type { IncomingMessage } from "node:http";
import { parseIpAddress } from "../../core/auth/ip-address.ts";
import type { HttpCaller } from "../dashboard-host.ts";

/** The result of the TLS handshake, for each encrypted socket. */
export const ENCRYPTION_OF = new WeakMap<object, HttpCaller["encryption"]>();

/** Finds out who sent a request. */
export function callerOf({ socket, headers }: IncomingMessage, trustsForwardedFor: boolean): HttpCaller {
  const forwarded = trustsForwardedFor ? String(headers["x-forwarded-for"] ?? "") : "";
  // The proxy appends the address that it saw. Everything before that is the caller's own claim (ZOOKEEPER-5042).
  const last = forwarded.slice(forwarded.lastIndexOf(",") + 1).trim();
  return {
    address: forwarded === "" ? unmapped(socket.remoteAddress) : forwardedAddress(last),
    port: socket.remotePort ?? 0,
    localAddress: unmapped(socket.localAddress),
    encryption: ENCRYPTION_OF.get(socket),
  };
}

/** A value that is no address must match no ACL. In particular, it must not get the rights of the proxy. */
function forwardedAddress(text: string): string {
  return parseIpAddress(text) === undefined ? "unknown" : unmapped(text);
}

function unmapped(address = "unknown"): string {
  return address.replace(/^::ffff:(?=.*\.)/, "");
}
