import { setTimeout as delay } from "node:timers/promises";
import { type Client, ConnectionError, type ConnectOptions, connect } from "menagerie";
import { expect } from "vitest";
import { until } from "../../support/until.ts";
import { DEADLINE_MS } from "./cluster.ts";

const PAUSE_MS = 50;

/** A client that keeps creating znodes in one session, and remembers which were acknowledged. */
export class LoadWriter {
  readonly acknowledged: string[] = [];
  readonly #unknown = new Set<string>();
  readonly #client: Client;
  readonly #options: ConnectOptions;
  readonly #loop: Promise<void>;
  #lastWriteMs = performance.now();
  #longestPauseMs = 0;
  #failure: unknown;
  #isStopped = false;

  static async start(server: string, options: ConnectOptions): Promise<LoadWriter> {
    const withLongTimeouts = { ...options, sessionTimeoutMs: 40_000, connectDeadlineMs: DEADLINE_MS };
    const client = await connect(server, {
      ...withLongTimeouts,
      afterExpiry: "end",
      requestDeadlineMs: DEADLINE_MS,
    });
    await client.create("/load");
    await client.create("/session", { mode: "ephemeral" });
    return new LoadWriter(client, withLongTimeouts);
  }

  private constructor(client: Client, options: ConnectOptions) {
    this.#client = client;
    this.#options = options;
    this.#loop = this.#write();
  }

  /** Checks that writes go on in the first session, and then the data. */
  async verify(servers: readonly string[]): Promise<void> {
    const goal = this.acknowledged.length + 5;
    const hasResult = () => this.#failure !== undefined || this.acknowledged.length >= goal;
    await until("writes are acknowledged", hasResult, DEADLINE_MS);
    expect(this.#failure).toBeUndefined();
    expect((await this.#client.children("/")).children).toContain("session");
    await this.verifyData(servers);
  }

  /** Checks that each server has all acknowledged writes, and none that was not sent. */
  async verifyData(servers: readonly string[]): Promise<void> {
    for (const server of servers) {
      const expected = [...this.acknowledged];
      const reader = await connect(server, this.#options);
      try {
        await reader.sync("/load");
        const found = new Set((await reader.children("/load")).children);
        const sent = new Set([...this.acknowledged, ...this.#unknown]);
        expect(expected.filter((name) => !found.has(name))).toEqual([]);
        expect([...found].filter((name) => !sent.has(name))).toEqual([]);
      } finally {
        await reader.close();
      }
    }
  }

  /** Describes the time since the last call. It is only printed, because it depends on the machine's load. */
  takeReport(): string {
    const report = `the longest pause between two writes was ${Math.round(this.#longestPauseMs)} ms`;
    this.#longestPauseMs = 0;
    return report;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#client.close();
    await this.#loop;
  }

  async #write(): Promise<void> {
    for (let count = 0; !this.#isStopped && this.#failure === undefined; count++) {
      const name = String(count);
      this.#unknown.add(name);
      try {
        await this.#client.create(`/load/${name}`);
        this.acknowledged.push(name);
        this.#unknown.delete(name);
        this.#longestPauseMs = Math.max(this.#longestPauseMs, performance.now() - this.#lastWriteMs);
        this.#lastWriteMs = performance.now();
      } catch (error) {
        if (!(error instanceof ConnectionError)) this.#failure = error;
      }
      await delay(PAUSE_MS);
    }
  }
}
