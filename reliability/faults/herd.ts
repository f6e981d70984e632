import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect, ZooKeeperError } from "../../src/client/index.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";

/** The herd shares one thread, which thousands of quick retries would stall. */
const OPTIONS = {
  sessionTimeoutMs: 60_000,
  afterExpiry: "end",
  backoff: { initialMs: 3_000, maxMs: 10_000 },
} as const;
const WRITE_INTERVAL_MS = 60_000;
const AT_ONCE = 200;

interface Participant {
  readonly client: Client;
  readonly path: string;
  acknowledged: number;
  unknown: number;
}

/** Many clients. Each has a session, owns an ephemeral znode and writes it once a minute. */
export class Herd {
  readonly #participants: Participant[] = [];

  async join(servers: string, count: number): Promise<void> {
    await forEachIndex(count, AT_ONCE, async (index) => {
      const client = await connect(servers, OPTIONS);
      const { path } = await client.create(`/client-${index}`, { mode: "ephemeral" });
      this.#participants.push({ client, path, acknowledged: 0, unknown: 0 });
    });
  }

  /** Lets the clients write in turn until the signal fires. */
  async write(signal: AbortSignal, onAcknowledged: () => void): Promise<void> {
    const count = this.#participants.length;
    const start = performance.now();
    for (let turn = 0; !signal.aborted; await sleep(100)) {
      for (; turn < ((performance.now() - start) / WRITE_INTERVAL_MS) * count; turn++)
        void writeOnce(this.#participants[turn % count]!, onAcknowledged);
    }
  }

  /** Closes all sessions. Returns a finding for each client that has lost its session, its znode or a write. */
  async leave(): Promise<string[]> {
    const findings: string[] = [];
    await forEachIndex(this.#participants.length, AT_ONCE, async (index) => {
      const participant = this.#participants[index]!;
      const { client, path } = participant;
      try {
        const writes = (await client.set(path, "")).version - 1;
        const { acknowledged, unknown } = participant;
        if (writes < acknowledged || writes > acknowledged + unknown)
          findings.push(
            `${path} has ${writes} writes, but ${acknowledged} were acknowledged and ${unknown} unanswered`,
          );
      } catch (error) {
        findings.push(`${path}: ${error}`);
      }
      await client.close();
    });
    return findings;
  }
}

async function writeOnce(participant: Participant, onAcknowledged: () => void): Promise<void> {
  try {
    await participant.client.set(participant.path, "");
    participant.acknowledged++;
    onAcknowledged();
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error;
    if (error.outcome === "unknown") participant.unknown++;
  }
}
