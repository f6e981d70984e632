/** The stages of a request that a server reports. docs/reference/logs-and-traces.md says which server reports which. */
export type RequestStage =
  "receive" | "forward" | "order" | "propose" | "disk" | "acknowledge" | "commit" | "apply" | "reply";

/** The message on the diagnostics channel `menagerie:server:request`. It never contains paths, data or credentials. */
export interface RequestEvent {
  /** The stage that the request has just completed. */
  readonly stage: RequestStage;
  /** Milliseconds since 1970, with a fraction. */
  readonly timeMs: number;
  /** The id of the server that reports it. */
  readonly serverId: number;
  /** The session in hexadecimal. With `xid`, it identifies the request on the client and on all servers. */
  readonly sessionId: string;
  /** The number of the request in its session. */
  readonly xid: number;
  /** ZooKeeper's name of the operation. Once a write is ordered, it is the name of the txn: `error` if rejected. */
  readonly operation: string;
  /** The zxid in hexadecimal, once a write has one. */
  readonly zxid?: string;
  /** For `acknowledge`: the id of the follower. */
  readonly followerId?: number;
  /** True when the request leaves this server's pipeline. Only a late `disk` or `acknowledge` can follow. */
  readonly isLast: boolean;
}
