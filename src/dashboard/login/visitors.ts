import { randomBytes } from "node:crypto";
import { DASHBOARD_CLIENT_NAME } from "../../admin/top-traffic.ts";
import { clearInterval, clearTimeout, performance, setInterval, setTimeout } from "../../base/real-time.ts";
import { type Client, type ConnectOptions, DeadlineError } from "../../client/index.ts";
import { RENEWED_DEADLINES } from "../../client/renewed-deadlines.ts";
import { CallRejectedError } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import type { DashboardUser } from "../shared/api.ts";
import type { Caller } from "../site.ts";

/** How all clients of the dashboard connect. Somebody is waiting, so they retry quickly. */
export const CLIENT_OPTIONS: ConnectOptions = {
  name: DASHBOARD_CLIENT_NAME,
  readOnly: "allowed",
  // A page shows whatever the servers have now, and its user cannot restart this client.
  afterRollback: "expire",
  requestDeadlineMs: 20_000,
  ...RENEWED_DEADLINES,
  replyBytesMax: 64 * 1024 * 1024,
  backoff: { initialMs: 100, maxMs: 1000 },
};

const CONNECT_TIMEOUT_MS = 5_000;

/** A ZooKeeper session that the dashboard holds for visitors. */
export interface Visit {
  readonly client: Client;
  readonly callerKey: string;
  operator: DashboardUser | null;
  readonly startedMs: number;
  /** Ends the session. Every use refreshes it. */
  readonly idleTimer: NodeJS.Timeout;
}

/** Resolves with whether the password of a sign-in would still be accepted, and rejects if no server can tell. */
export type PasswordCheck = () => Promise<boolean>;

/** The sessions of the visitors. A session is opened at its first use and closed when it is no longer used. */
export class Visitors {
  readonly #anonymous = new Map<string, Visit>();
  readonly #byToken = new Map<string, Visit>();
  readonly #passwordChecks = new WeakMap<Visit, PasswordCheck>();
  #checkTimer: NodeJS.Timeout | undefined;

  /** The session of the operator who has this token, if the sign-in is still valid. */
  signedIn(caller: Caller, token: string): Visit | undefined {
    const visit = this.#byToken.get(token);
    if (visit === undefined || visit.callerKey !== caller.key) return undefined;
    if (hasEnded(visit.client) || performance.now() - visit.startedMs > LIMITS.signInLifetimeMs) {
      void this.signOut(token);
      return undefined;
    }
    visit.idleTimer.refresh();
    return visit;
  }

  /** The session without credentials for this caller. */
  anonymous(caller: Caller): Visit {
    const visit = this.#anonymous.get(caller.key);
    if (visit === undefined)
      return add(this.#anonymous, caller.key, caller, null, () => caller.connect(CLIENT_OPTIONS));
    // A client that the server has rejected stays until its timer ends, so that polling opens no more sessions.
    if (!hasEnded(visit.client)) visit.idleTimer.refresh();
    return visit;
  }

  /** Keeps an operator's client, and returns the token that identifies it. */
  admit(caller: Caller, operator: DashboardUser, client: Client, check?: PasswordCheck): string {
    const token = randomBytes(32).toString("base64url");
    const visit = add(this.#byToken, token, caller, operator, () => client);
    if (check !== undefined) {
      this.#passwordChecks.set(visit, check);
      this.#checkTimer ??= setInterval(() => void this.checkPasswords(), LIMITS.passwordCheckMs).unref();
    }
    return token;
  }

  /** Ends the sign-ins whose password has been changed. A ZooKeeper session would keep its identity. */
  async checkPasswords(): Promise<void> {
    await Promise.allSettled(
      [...this.#byToken].map(async ([token, visit]) => {
        if ((await this.#passwordChecks.get(visit)?.()) === false) await this.signOut(token);
      }),
    );
  }

  signOut(token: string): Promise<void> {
    return remove(this.#byToken, token);
  }

  /** The ids of the dashboard's own sessions. */
  sessionIds(): Set<string> {
    const visits = [...this.#anonymous.values(), ...this.#byToken.values()];
    return new Set(visits.map(({ client }) => String(client.session?.id)));
  }

  async close(): Promise<void> {
    clearInterval(this.#checkTimer);
    const tables = [this.#anonymous, this.#byToken];
    await Promise.all(tables.flatMap((table) => [...table.keys()].map((key) => remove(table, key))));
  }
}

/** Resolves when the client is connected, or explains why it is not. */
export async function connected(client: Client): Promise<Client> {
  try {
    await client.when(["connected", "connectedReadOnly"], { deadlineMs: CONNECT_TIMEOUT_MS });
    return client;
  } catch (error) {
    if (!(error instanceof DeadlineError)) throw error;
    // The Overview explains the other failures better than the client's messages, which are meant for programmers.
    const reason = client.connectionFailures.find(
      ({ kind }) => kind === "tls" || kind === "refused",
    )?.message;
    throw new CallRejectedError(
      "UNAVAILABLE",
      `Cannot open a ZooKeeper session${reason ? ` (${reason})` : ""}. The servers may have no quorum.`,
    );
  }
}

function hasEnded(client: Client): boolean {
  return client.state === "closed" || client.state === "authFailed";
}

function add(
  table: Map<string, Visit>,
  key: string,
  caller: Caller,
  operator: DashboardUser | null,
  open: () => Client,
): Visit {
  if (table.size >= LIMITS.sessionsMax)
    throw new CallRejectedError(
      "BUSY",
      `The dashboard has reached its limit of ${LIMITS.sessionsMax} sessions. Try again later.`,
    );
  const client = open();
  const idleMs = operator === null ? LIMITS.anonymousIdleMs : LIMITS.operatorIdleMs;
  const idleTimer = setTimeout(() => void remove(table, key), idleMs).unref();
  const visit = { client, callerKey: caller.key, operator, startedMs: performance.now(), idleTimer };
  table.set(key, visit);
  return visit;
}

async function remove(table: Map<string, Visit>, key: string): Promise<void> {
  const visit = table.get(key);
  table.delete(key);
  clearTimeout(visit?.idleTimer);
  await visit?.client.close();
}
