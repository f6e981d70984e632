import type { Connection, Request } from "../connections/connection.ts";

/** Lets the host find out who causes the load. The rules of `RequestObserver` apply. */
export interface UsageObserver {
  /**
   * A client's request has been answered.
   *
   * @param bytes of the request and its reply
   * @param cost see `fairness/request-cost.ts`
   * @param nowMs the time at which the current turn began
   */
  served(request: Request, connection: Connection, bytes: number, cost: number, nowMs: number): void;
}
