/** The one HTTP client of an AdminServer. It follows no redirect, which could lead to an address that nobody configured. */

import { once } from "node:events";
import { Agent, request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { pipeline } from "node:stream/promises";
import { isLoopback } from "../../base/hosts.ts";
import type { AdminTls, HttpSocket } from "./https.ts";

/** A server is silent while it copies a large tree or spreads a restore, so this limit is generous. */
const IDLE_TIMEOUT_MS = 600_000;
const CONNECT_TIMEOUT_MS = 10_000;
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

/** How a program identifies itself to an AdminServer. The certificates and the key are PEM. */
export interface AdminIdentity extends Pick<RequestOptions, "checkServerIdentity"> {
  readonly authorization: string;
  /** Replaces `authorization` over HTTPS and on loopback. SASL never shows its password to the network, so nor do we. */
  readonly saslAuthorization?: string | undefined;
  readonly ca?: string | undefined;
  /** Set if `ca` lacks a root. Otherwise the chain is followed to its root, whose dates and constraints apply. */
  readonly allowPartialTrustChain?: boolean;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** Replaces the certificates and the key, if the client has a trust store. */
  readonly secureContext?: object | undefined;
  /** Why the client's stores are left out, which may explain a failure over HTTPS. */
  readonly storeProblem?: string;
}

/** A response whose body is still unread. */
export type StreamedResponse = IncomingMessage;

/** The options of {@link fetchCommand}. */
export interface FetchOptions {
  /** The deadline for the whole request. */
  readonly timeoutMs: number;
  readonly identity?: Partial<AdminIdentity> | undefined;
  /** A server's own TLS endpoint, for HTTPS to another member. Without it, Node's TLS is used. */
  readonly tls?: AdminTls | undefined;
  /** Rejects unless the status is 200. */
  readonly requiresOk?: boolean | undefined;
}

/** Sends a GET and reads the whole response, which may have up to 64 MiB. */
export async function fetchCommand(
  url: URL,
  options: FetchOptions,
): Promise<{ status: number; text: string }> {
  const { timeoutMs, tls, requiresOk, identity = {} } = options;
  const { authorization, ...pem } = identityAt(url, identity);
  const signal = AbortSignal.timeout(timeoutMs);
  const request = { ...pem, signal, headers: authorization === undefined ? {} : { authorization } };
  let tcp: HttpSocket | undefined;
  let response: IncomingMessage | undefined;
  try {
    if (tls !== undefined && url.protocol === "https:") {
      const host = url.hostname.replace(/^\[|\]$/g, "");
      tcp = new Agent().createConnection({ host, port: Number(url.port || 443), signal }) as HttpSocket;
      // Each step below reports its own failure.
      tcp.on("error", () => {});
      await once(tcp, "connect");
      const socket = await tls.connect(tcp, host);
      response = await send(url, { ...request, createConnection: () => socket });
    } else response = await send(url, request);
    const { statusCode: status = 0 } = response;
    const isRedirect = status >= 300 && status < 400;
    if (isRedirect || (requiresOk && status !== 200)) throw new Error(`it answered with status ${status}`);
    return { status, text: await bodyOf(response) };
  } catch (error) {
    response?.destroy();
    const { message, code } = error as NodeJS.ErrnoException;
    const reason = signal.aborted ? `no answer within ${timeoutMs} ms` : message || code;
    const hint = url.protocol === "https:" && identity.storeProblem ? `; ${identity.storeProblem}` : "";
    throw new Error(`The AdminServer at ${url.origin} did not respond: ${reason}${hint}`, { cause: error });
  } finally {
    tcp?.destroy();
  }
}

/** Calls an admin command whose request or response is too large for memory. With a body it is a POST. */
export function streamCommand(
  url: URL,
  identity: AdminIdentity,
  body?: AsyncIterable<Uint8Array>,
): Promise<StreamedResponse> {
  const { authorization, ...pem } = identityAt(url, identity);
  // On a connection that it is to close, a server could reset an upload before its rejection has been read.
  const headers = { authorization, connection: "keep-alive", "content-type": "application/octet-stream" };
  return send(url, { ...pem, headers, agent: false, timeout: CONNECT_TIMEOUT_MS }, body);
}

/** Whether a request to this URL is hidden from the network. */
export function isPrivate(url: URL): boolean {
  return url.protocol === "https:" || isLoopback(url.hostname.replace(/^\[|\]$/g, ""));
}

function identityAt(
  url: URL,
  { saslAuthorization, ...identity }: Partial<AdminIdentity>,
): Partial<AdminIdentity> {
  return saslAuthorization !== undefined && isPrivate(url)
    ? { ...identity, authorization: saslAuthorization }
    : identity;
}

function send(url: URL, options: RequestOptions, body?: AsyncIterable<Uint8Array>): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const open = url.protocol === "https:" ? httpsRequest : httpRequest;
    const method = body === undefined ? "GET" : "POST";
    const request = open(url, { ...options, method }, resolve);
    request
      .on("error", reject)
      // A server's TLS endpoint hands its socket over paused.
      .on("socket", (socket) => socket.resume())
      .setTimeout(IDLE_TIMEOUT_MS, () => request.destroy(new Error("it does not answer")));
    if (body === undefined) request.end();
    else pipeline(body, request).catch(reject);
  });
}

async function bodyOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > RESPONSE_BYTES_MAX) throw new Error(`its answer is longer than ${RESPONSE_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
