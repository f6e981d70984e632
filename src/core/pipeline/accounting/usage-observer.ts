import type { Connection, Request } from "../connections/connection.ts";

/** Lets the host find out who causes the load. The rules of `RequestObserver` apply. */
export interface UsageObserver {
  /**
   * A client's request has completed.
   *
   * @param bytes of the request and its reply
   * @param cost see `fairness/request-cost.ts`
   * @param nowMs the time at which the current turn began
   */
  served(request: Request, connection: Connection, bytes: number, cost: number, nowMs: number): void;
  /** A request has ended with an error, or a multi has failed. {@link served} is called for it too. */
  failed(request: Request, connection: Connection, error: number, nowMs: number): void;
  /** A limit has delayed or rejected a request. `rule` names that limit for an operator. */
  limited(connection: Connection, rule: string, nowMs: number): void;
}
