import { randomUUID } from "node:crypto";
import { scaleTimeout } from "../../base/scale-timeout.ts";
import type { MemberLocation } from "../insights.ts";
import { fetchCommand } from "./admin-client.ts";
import type { AdminTls } from "./https.ts";

const TIMEOUT_MS = 5_000;
/** The commands that show more to a member than to others. The calling member applies the access policy itself. */
const FOR_MEMBERS = [
  "top_traffic",
  "authors",
  "rule_reports",
  "connections",
  "dump",
  "wchc",
  "watch_summary",
];

/**
 * Calls the AdminServers of the other members. They share no secret, so a call carries a one-time token, and its
 * receiver has that token confirmed at the address which its own configuration gives for the caller.
 */
export class MemberCalls {
  readonly #locations: () => readonly MemberLocation[];
  readonly #tls: AdminTls | undefined;
  readonly #tickMs: number | undefined;
  /** The receiver of each call in progress, by token. */
  readonly #pending = new Map<string, number>();

  constructor(locations: () => readonly MemberLocation[], tls: AdminTls | undefined, tickMs?: number) {
    this.#tickMs = tickMs;
    this.#locations = locations;
    this.#tls = tls;
  }

  /** The ids of the other members whose AdminServer is known. */
  others(): number[] {
    return this.#locations().flatMap((each) =>
      each.is_self || each.admin_url === null ? [] : each.server_id,
    );
  }

  /** Runs a GET command on another member, and resolves with its JSON text. @throws Error with a sentence to show */
  async query(
    serverId: number,
    name: string,
    parameters: URLSearchParams,
    limitMs = TIMEOUT_MS,
  ): Promise<string> {
    const url = this.#locations().find((member) => member.server_id === serverId)?.admin_url;
    if (url === undefined) throw new Error(`The ensemble has no server ${serverId}`);
    if (url === null)
      throw new Error(`The AdminServer of server ${serverId} is unknown: add it to admin.memberUrls`);
    const target = new URL(`${url}/${name}?${parameters}`);
    const tls = this.#tls;
    if (target.protocol === "https:" && tls === undefined)
      throw new Error(
        `${target.origin} cannot be queried: set admin.portUnification or admin.forceHttps here too`,
      );
    const timeoutMs = scaleTimeout(limitMs, this.#tickMs);
    const token = randomUUID();
    const identity = FOR_MEMBERS.includes(name) ? { authorization: `member ${this.#ownId()}:${token}` } : {};
    this.#pending.set(token, serverId);
    try {
      return (await fetchCommand(target, { timeoutMs, tls, identity, requiresOk: true })).text;
    } finally {
      this.#pending.delete(token);
    }
  }

  /** Whether this server is calling `receiver` with this token. Each token is confirmed once. */
  confirm(token: string, receiver: number): boolean {
    return this.#pending.get(token) === receiver && this.#pending.delete(token);
  }

  /** Whether an Authorization header comes from another member. Never rejects. */
  async isFromMember(authorization: string | null): Promise<boolean> {
    const [, id, token] = /^member (\d+):([\w-]{36})$/.exec(authorization ?? "") ?? [];
    if (token === undefined) return false;
    const parameters = new URLSearchParams({ token, server_id: String(this.#ownId()) });
    return this.query(Number(id), "confirm_call", parameters)
      .then((text) => JSON.parse(text).confirmed === true)
      .catch(() => false);
  }

  #ownId(): number | undefined {
    return this.#locations().find(({ is_self }) => is_self)?.server_id;
  }
}
