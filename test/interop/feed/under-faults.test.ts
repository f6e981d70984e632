import { createHash } from "node:crypto";
import { setMaxListeners } from "node:events";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { differenceFromLog } from "../../../sim/feed/stream-equals-log.ts";
import { type ChangeEvent, type Client, op, type Zxid } from "../../../src/client/index.ts";
import { HistoryReader } from "../../../src/history/history-reader.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { eventStream } from "../../support/clients/event-stream.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { until } from "../../support/until.ts";

const READERS = Number(process.env.FEED_READERS ?? 1000);
/** The multis before each fault and after the last one. */
const MULTIS = Number(process.env.FEED_MULTIS ?? 25);
const LAST = "/app/last";
const TIMEOUT_MS = 120_000 + MULTIS * 1000;

/** Returns a function that resolves with a member's URL once it serves. Readers that wait together share one poll. */
function servingUrls(fixture: DashboardFixture): (sid: number) => Promise<string> {
  const polls = new Map<number, Promise<unknown>>();
  const isServing = async (sid: number) => (await fetch(`${fixture.urlOf(sid)}health/ready`)).ok;
  return async (sid) => {
    const poll =
      polls.get(sid) ??
      until(`server ${sid} serves`, () => isServing(sid), TIMEOUT_MS).finally(() => polls.delete(sid));
    polls.set(sid, poll);
    await poll;
    return fixture.urlOf(sid);
  };
}

/** Follows `/app` over HTTP to its last change. It moves to the next server whenever it is cut off or killed. */
async function follow(
  urlOf: (sid: number) => Promise<string>,
  number: number,
  signal: AbortSignal,
  take: (json: string) => void,
): Promise<void> {
  let from = "0";
  let count = 0;
  for (let turn = number; !signal.aborted; turn++) {
    const url = `${await urlOf(1 + (turn % 3))}v1/watch?path=/app&recursive&from=${from}`;
    try {
      for await (const { id, event, data } of eventStream(url, {}, signal)) {
        from = id;
        if (event === "end" || data === undefined) continue;
        take(data);
        if (data.includes(LAST)) return;
        // Each reader is killed once, at a different position, mostly in the middle of a multi.
        if (++count === 1 + (number % (MULTIS * 9))) break;
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    }
  }
}

async function write(zk: Client): Promise<void> {
  for (let count = 0; count < MULTIS; count++) {
    const child = op.create("/app/n", { mode: "ephemeral-sequential", data: `child ${count}` });
    await zk.multi([child, op.set("/app", `${count}`), op.set("/app", null)]).catch((error) => {
      if (!error.retryable) throw error;
    });
  }
}

async function logOf(dataDir: string, through: Zxid): Promise<Uint8Array[]> {
  const folder = join(dataDir, "version-2");
  const files = new HistoryReader({ disk: createNodeDisk(), directory: { snapDir: folder, logDir: folder } });
  const log: Uint8Array[] = [];
  for await (const records of files.txns(ZXID_ZERO, through))
    for (const { bytes } of records) log.push(Uint8Array.from(bytes));
  return log;
}

function eventOf(json: string): ChangeEvent {
  return JSON.parse(json, (key, value) => {
    if (key === "data") return value === null ? null : Buffer.from(value);
    return key.endsWith("zxid") ? Number(value) : value;
  });
}

test(
  `the streams of ${READERS} readers equal the log while readers and leaders are killed`,
  async () => {
    // A server that is synchronised by a snapshot has a gap in its log, and would rightly reset its readers.
    await using fixture = await DashboardFixture.start("menagerie", {
      config: { commitLogCount: 1_000_000 },
    });
    const zk = await fixture.client();
    const writer = await fixture.client();
    const stop = new AbortController();
    setMaxListeners(0, stop.signal);
    onTestFinished(() => stop.abort());
    const hashes = Array.from({ length: READERS }, () => createHash("sha256"));
    const overHttp = [] as ChangeEvent[];
    const overClientPort = [] as ChangeEvent[];
    const begun = new Set<number>();
    const urlOf = servingUrls(fixture);
    const following = Promise.all([
      ...hashes.map((hash, number) =>
        follow(urlOf, number, stop.signal, (json) => {
          begun.add(number);
          hash.update(json);
          if (number === 0) overHttp.push(eventOf(json));
        }),
      ),
      (async () => {
        for await (const event of zk.changes("/app", { from: 0 })) {
          overClientPort.push(event);
          if (event.path === LAST) return;
        }
      })(),
    ]);
    await zk.create("/app");
    await until("all readers", () => begun.size === READERS, TIMEOUT_MS);
    for (let round = 0; round < 2; round++) {
      await write(writer);
      const { sid } = await fixture.ensemble.leader();
      await Promise.all([write(writer), fixture.ensemble.kill(sid)]);
      await fixture.ensemble.startMembers(sid);
    }
    await write(writer);
    await writer.close();
    const { zxid } = await zk.create(LAST);
    await following;
    const log = await until("the log", () => logOf(fixture.ensemble.member(1).dataDir, zxid), TIMEOUT_MS);
    for (const events of [overHttp, overClientPort]) {
      expect(events.length).toBeGreaterThan(MULTIS * 12);
      expect(events.filter(({ kind }) => kind === "reset")).toEqual([]);
      expect(differenceFromLog({ path: "/app", isRecursive: true, events }, log)).toBeUndefined();
    }
    expect(new Set(hashes.map((hash) => hash.digest("hex"))).size).toBe(1);
  },
  2 * TIMEOUT_MS,
);
