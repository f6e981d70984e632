import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { pipeline } from "node:stream/promises";

/** A server is silent while it copies a large tree or spreads a restore, so this limit is generous. */
const IDLE_TIMEOUT_MS = 600_000;
const CONNECT_TIMEOUT_MS = 10_000;

/** How a program identifies itself to an AdminServer. The certificates and the key are PEM. */
export interface AdminIdentity {
  readonly authorization: string;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** An answer whose body is still unread. */
export type StreamedAnswer = IncomingMessage;

/** Calls an admin command whose request or answer is too large for memory. With a body it is a POST. */
export function streamCommand(
  url: URL,
  { authorization, ...tls }: AdminIdentity,
  body?: AsyncIterable<Uint8Array>,
): Promise<StreamedAnswer> {
  return new Promise((resolve, reject) => {
    const send = url.protocol === "https:" ? httpsRequest : httpRequest;
    // On a connection that it is told to close, a server could reset an upload before its refusal has been read.
    const headers = { authorization, connection: "keep-alive", "content-type": "application/octet-stream" };
    const method = body === undefined ? "GET" : "POST";
    const request = send(
      url,
      { ...tls, method, headers, agent: false, timeout: CONNECT_TIMEOUT_MS },
      resolve,
    );
    request
      .on("error", reject)
      .setTimeout(IDLE_TIMEOUT_MS, () => request.destroy(new Error("it does not answer")));
    if (body === undefined) request.end();
    else pipeline(body, request).catch(reject);
  });
}
