import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { sendHistoryQuery } from "../../src/client/feed/send-history-query.ts";
import { type Client, connect } from "../../src/client/index.ts";
import { HistoryError } from "../../src/protocol/history.ts";
import { Lock } from "../../src/recipes/index.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import { openSessions, reads } from "../limits/wire-sessions.ts";

/** A full ensemble. Its tree has `/small`, `/bulk` and a value of 1 MB at `/large`. */
export interface FullEnsemble {
  readonly leader: ServerProcess;
  readonly followers: readonly [ServerProcess, ServerProcess];
  /** A session on the leader, which must never be lost. */
  readonly zk: Client;
  /** The size of the memory, where 1 is 1 GiB. */
  readonly scale: number;
  readonly bulkParents: number;
  readonly bulkData: Buffer;
  adminUrl(server: ServerProcess, command: string): string;
}

/** Something that users do again and again. `use` returns its outcome, and throws if that is not acceptable. */
export interface FeatureUse {
  readonly name: string;
  /** The pause between two uses in a run of ten minutes. */
  readonly pauseMs: number;
  use(ensemble: FullEnsemble, round: number): Promise<string>;
}

const SESSION_MS = 40_000;
/** The servers trust local callers, who need only name a scheme. */
const headers = { Authorization: "ip" };
const NEEDS = /needs at least \d+ MiB|needs more than \d+ bytes/;

async function withClient<T>({ address }: ServerProcess, work: (zk: Client) => Promise<T>): Promise<T> {
  const zk = await connect(address, {
    sessionTimeoutMs: SESSION_MS,
    requestDeadlineMs: 120_000,
    connectDeadlineMs: 120_000,
  });
  return work(zk).finally(() => zk.close());
}

/** Reads the first znode of a state, which loads all of it, and then keeps the query open as a slow client does. */
function queryHistory(server: ServerProcess, path: string): Promise<string> {
  return withClient(server, async (zk) => {
    try {
      for await (const _line of sendHistoryQuery(zk, { queryType: "state", path, depth: -1 })) {
        await sleep(3000);
        break;
      }
      return "answered";
    } catch (error) {
      if (error instanceof HistoryError && NEEDS.test(error.message)) return "rejected with its need";
      throw error;
    }
  });
}

export const FEATURES: readonly FeatureUse[] = [
  {
    name: "locks",
    pauseMs: 200,
    use: ({ zk }, round) => new Lock(zk, `/locks/l${round % 50}`).run(async () => "acquired"),
  },
  {
    name: "rewrites of bulk data",
    pauseMs: 200,
    async use({ zk, bulkParents, bulkData }, round) {
      const path = `/bulk/p${(round * 7) % bulkParents}/k0`;
      const data = Buffer.from(bulkData);
      data.writeUInt32BE(round);
      await zk.set(path, data);
      assert.deepEqual(Buffer.from((await zk.get(path)).data!), data);
      return "stored";
    },
  },
  {
    name: "new bulk data",
    pauseMs: 1000,
    use: ({ zk, bulkData }, round) =>
      zk.create(`/bulk/more${round}`, { data: bulkData }).then(
        () => "stored",
        (error) => (error.code === "APIERROR" ? "rejected" : Promise.reject(error)),
      ),
  },
  ...["/bulk", "/bulk", "/", "/small"].map((path, index) => ({
    name: `history query ${index + 1}, of ${path}`,
    pauseMs: 30_000,
    use: ({ leader }: FullEnsemble) => queryHistory(leader, path),
  })),
  {
    name: "the feed's state",
    pauseMs: 30_000,
    use: ({ leader }) =>
      withClient(leader, async (zk) => {
        for await (const { kind } of zk.changes("/small", { from: "state", recursive: true }))
          if (kind === "ready") break;
        return "read";
      }),
  },
  {
    name: "the feed from the logs",
    pauseMs: 60_000,
    use: ({ leader }) =>
      withClient(leader, async (zk) => {
        const from = (await zk.get("/bulk/p0")).stat.mzxid;
        const last = (await zk.exists("/bulk"))!.pzxid;
        for await (const { kind } of zk.changes("/bulk", {
          from: Math.max(from, last - 20),
          recursive: true,
        }))
          return kind === "reset" ? "reset" : "read";
        throw new Error("the feed has ended");
      }),
  },
  {
    name: "clients that do not read large replies",
    pauseMs: 20_000,
    async use({ leader, scale }) {
      const sessions = await openSessions(leader.port, Math.ceil(150 * scale), 10_000, (session) => {
        session.socket.pause();
        session.send(reads("/large", false, 100));
      });
      await sleep(5000);
      for (const { socket } of sessions) socket.destroy();
      return "held";
    },
  },
  {
    name: "sessions with watches",
    pauseMs: 20_000,
    async use({ leader, scale }) {
      const watches = Buffer.concat(Array.from({ length: 100 }, (_, n) => reads(`/small/p0/k${n}`, true, 1)));
      const sessions = await openSessions(leader.port, Math.ceil(500 * scale), SESSION_MS, (session) =>
        session.send(watches),
      );
      await sleep(15_000);
      for (const { socket } of sessions) socket.destroy();
      return "held";
    },
  },
  {
    name: "a snapshot of a follower, restored to the leader",
    pauseMs: 150_000,
    async use({ leader, followers, adminUrl }) {
      const snapshot = await fetch(adminUrl(followers[0], "snapshot"), { headers });
      assert.equal(snapshot.status, 200);
      const upload = { method: "POST", headers, body: snapshot.body, duplex: "half" } as RequestInit;
      const restore = await fetch(adminUrl(leader, "restore"), upload);
      assert.match(await restore.text(), NEEDS);
      return "rejected with its need";
    },
  },
  {
    name: "a follower that receives the whole tree",
    pauseMs: 200_000,
    async use({ followers }) {
      await followers[1].kill();
      await sleep(2000);
      await followers[1].start();
      return "synchronised";
    },
  },
];
