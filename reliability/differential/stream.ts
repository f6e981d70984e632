import type { WireRequest } from "../../test/support/wire/requests.ts";

/** A request. A multi keeps its operations, so that the shrinker can remove them one by one. */
export interface StreamRequest extends WireRequest {
  readonly parts?: readonly WireRequest[];
}

/** What a client can do in one step. */
export type StreamAction =
  /** Sends the requests without waiting between them, then reads all replies. */
  | "sends"
  /** Sends a request after which the server closes the connection. */
  | "is disconnected for"
  /** Sends a write whose body cannot be decoded. */
  | "garbles"
  /** Creates a znode that the server deletes by itself, and waits for the deletion. */
  | "outlives"
  | "reconnects"
  /** Resumes the session on a second connection, then sends the requests on the first. */
  | "moves and leaves behind"
  | "tries a wrong password"
  | "claims a future zxid"
  | "closes its session"
  | "lets its session expire";

/** One step of a stream. A client connects when it needs to, so any selection of steps is a valid stream. */
export interface StreamStep {
  readonly client: number;
  /** Where the client connects if this step needs a new connection. Server 0 is the leader. */
  readonly server: number;
  readonly action: StreamAction;
  readonly requests: readonly StreamRequest[];
}

/** Steps that run one after another, starting with no sessions and an empty znode `/t`. */
export type Stream = readonly StreamStep[];

/** Prints a stream with one line for each step and each request. */
export function formatStream(stream: Stream): string {
  const lines = stream.flatMap(({ client, server, action, requests }, index) => [
    `${index + 1}. client ${client} (new connections to server ${server}) ${action}`,
    ...requests.map(({ label }) => `     ${label}`),
  ]);
  return lines.join("\n");
}
