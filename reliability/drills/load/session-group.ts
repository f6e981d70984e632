import { type Client, connect } from "../../../src/client/index.ts";

const CONNECT_DEADLINE_MS = 120_000;

/**
 * Sessions that each own an ephemeral znode. A session is lost when it expires, or when its client has been disconnected
 * for a whole timeout, which is when Curator gives it up.
 */
export class SessionGroup {
  readonly clients: Client[] = [];
  timeoutMs = 0;
  readonly #excused = new Set<Client>();
  readonly #disconnected = new Set<Client>();
  readonly #lost = new Set<Client>();

  /** Client N prefers address N, and moves to the following ones. By default it reconnects, like an unchanged client. */
  async open(
    addresses: readonly string[],
    count: number,
    sessionTimeoutMs: number,
    failover: "reconnect" | "transparent" = "reconnect",
  ): Promise<void> {
    this.timeoutMs = sessionTimeoutMs;
    const opening = Array.from({ length: count }, async (_, index) => {
      const first = index % addresses.length;
      const client = await connect([...addresses.slice(first), ...addresses.slice(0, first)].join(), {
        sessionTimeoutMs,
        serverOrder: "asListed",
        afterExpiry: "end",
        failover,
        connectDeadlineMs: CONNECT_DEADLINE_MS,
        backoff: { initialMs: 100, maxMs: 1000 },
      });
      this.clients.push(client);
      this.#observe(client, client.session!.timeoutMs);
      await client.create(`/session-${client.session!.id.key}`, { mode: "ephemeral" });
    });
    await Promise.all(opening);
  }

  #observe(client: Client, timeoutMs: number): void {
    let timer: NodeJS.Timeout | undefined;
    client.on("state", (state) => {
      if (state === "expired") this.#lost.add(client);
      if (state === "connected" && !this.#lost.has(client)) this.#excused.delete(client);
      if (state !== "suspended") return clearTimeout(timer);
      this.#disconnected.add(client);
      timer = setTimeout(() => this.#lost.add(client), timeoutMs);
    });
  }

  /** How many clients have been disconnected at least once. */
  get disconnected(): number {
    return this.#disconnected.size;
  }

  get lost(): number {
    return this.#lost.size;
  }

  /** How many clients are trying to reconnect to a session that is not lost yet. */
  get reconnecting(): number {
    return this.#reconnecting().length;
  }

  /** How many of the lost and reconnecting sessions a halt or a wait for a voter has kept from reconnecting. */
  get excused(): number {
    return this.#excused.size;
  }

  /** Called while a member is halted, or waits for an absent voter. */
  excuseReconnecting(): void {
    for (const client of this.#reconnecting()) this.#excused.add(client);
  }

  #reconnecting(): Client[] {
    return this.clients.filter((client) => client.state !== "connected" && !this.#lost.has(client));
  }
}
