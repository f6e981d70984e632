import type { IncomingMessage } from "node:http";
import type { EndSessionOutcome } from "../admin/dashboard-host.ts";
import type { TrafficView } from "../admin/top-traffic.ts";
import type { Log } from "../base/ports.ts";
import type { Client, ConnectOptions } from "../client/index.ts";
import type { TransferResult } from "../core/zab/transfer/transfer-result.ts";
import type { Member } from "../monitor/member.ts";
import type { Changes } from "./shared/api.ts";

/** The sender of a request. */
export interface Caller {
  readonly address: string;
  /** Callers with the same key are the same to the ACLs, so they can share an anonymous session. */
  readonly key: string;
  /** Whether the browser itself has presented a certificate that the server has verified. */
  readonly hasCertificate: boolean;
  /** Whether the browser counts as being on the dashboard's machine, so that it can edit without a password. */
  readonly isLocal: boolean;
  /** Whether the caller gets no znodes until it has signed in. */
  readonly needsLogin: boolean;
  /** Why this caller may not read the tree at all. */
  readonly rejection: string | undefined;
  /** Creates a client that connects in the background. */
  connect(options: ConnectOptions): Client;
  /** Only inside a server. Resolves with undefined if this client's session lacks the permission. */
  transferLeadership?(client: Client, successor: number): Promise<TransferResult | undefined>;
  /** Only inside a server. The client's session must have all permissions on `/`. */
  endSession?(client: Client, target: string): Promise<EndSessionOutcome>;
}

/**
 * Where the dashboard runs: inside a server (`embedded.ts`) or on its own (`standalone.ts`). Every address that the
 * dashboard contacts comes from here. No call takes an address from the browser.
 */
export interface DashboardSite {
  readonly isEmbedded: boolean;
  readonly isReadOnly: boolean;
  readonly log: Pick<Log, "error">;
  members(): Promise<readonly Member[]>;
  /** The host names under which browsers may open the dashboard, besides those of this machine. */
  allowedHosts(): Promise<readonly string[]>;
  callerOf(request: IncomingMessage): Caller;
  /** What this client may see of the top lists. Only inside a server; elsewhere the members filter them. */
  trafficView?(client: Client): TrafficView;
  /** The recent changes that this client may see. */
  changes(client: Client, after: number | undefined, withValues?: boolean): Promise<Changes>;
}
