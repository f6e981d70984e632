import type { LogEntry } from "../../../src/core/ready.ts";
import type { Database } from "../../../src/core/tree/database.ts";
import type { PeerInput, PeerReady, StorageJob } from "../../../src/core/zab/peer-io.ts";
import { ZXID_NONE, type Zxid } from "../../../src/protocol/zxid.ts";
import { loadStream, streamOf } from "../data/snapshot-stream.ts";
import type { PeerNetwork } from "./peer-network.ts";
import { type PeerNode, type PeerWorld, packetOf, type ServerStep } from "./peer-node.ts";

/** Called before each step. Returning true means that the process has crashed. */
type Crashes = (step: ServerStep) => boolean;

/**
 * Performs the servers' disk requests. In order, they complete instantly unless a test makes a disk slow. In a random
 * order, each log entry and each file is a task, and later entries may overtake the files.
 */
export class PeerDisks {
  /** The size that an inspection reports for any log. A snapshot has 1 MB. */
  logBytes = 1;
  /** Servers whose disk writes are not durable until {@link persist}. */
  readonly slow = new Set<number>();
  /** Servers that learn that their epochs are stored only through {@link reportStored}. */
  readonly slowEpochs = new Set<number>();
  /** While this is set, storage jobs are collected here instead of being run. */
  delayedJobs: (() => void)[] | undefined;
  readonly #world: PeerWorld;
  readonly #network: PeerNetwork;
  readonly #unpersisted = new Map<number, Zxid>();
  /** What servers with slow disks will send once their writes are durable. */
  readonly #unsent = new Map<number, PeerReady["sendAfterPersist"][number][]>();
  readonly #unreported: (() => void)[] = [];

  constructor(world: PeerWorld, network: PeerNetwork) {
    this.#world = world;
    this.#network = network;
  }

  /** What a server recovers at startup. */
  recover({ sid, store: { snapshots, log } }: PeerNode): { database: Database; lastZxid: Zxid } {
    const database = this.#world.createDatabase(sid);
    const snapshot = snapshots.at(-1);
    if (snapshot !== undefined) loadStream(snapshot.bytes, database, snapshot.zxid);
    for (const { zxid, bytes } of log) if (zxid > (snapshot?.zxid ?? ZXID_NONE)) database.replay(bytes);
    return { database, lastZxid: database.lastProcessedZxid };
  }

  perform(node: PeerNode, ready: PeerReady, crashes: Crashes): void {
    const { sid, peer } = node;
    const { schedule } = this.#world;
    const ifRunning = (task: () => void) => () => node.peer === peer && task();
    const onQueue = (name: string, task: () => void): void => {
      if (schedule.rng === undefined) ifRunning(task)();
      else schedule.add(ifRunning(task), `${name} ${sid}`);
    };
    for (const task of this.#logTasks(node, ready.append, crashes)) onQueue("log", task);
    const files = this.#fileTasks(node, ready, crashes);
    if (files.length + ready.jobs.length > 0) {
      onQueue("log", () => {
        for (const task of files) onQueue("files", task);
        for (const job of ready.jobs) {
          const run = () =>
            crashes({ kind: "job", job: job.kind }) || this.#world.input(node, this.#job(node, job));
          if (this.delayedJobs !== undefined) this.delayedJobs.push(ifRunning(run));
          else schedule.add(ifRunning(run), `files ${sid}`);
        }
      });
    }
    for (const inspection of ready.inspections) this.#inspect(node, inspection);
  }

  /** Makes the pending writes of the server's slow disk durable. */
  persist(node: PeerNode): void {
    const { sid } = node;
    const zxid = this.#unpersisted.get(sid);
    this.#unpersisted.delete(sid);
    for (const { link, bytes } of this.#unsent.get(sid) ?? []) this.#network.sendBytes(node, link, bytes);
    this.#unsent.delete(sid);
    if (zxid !== undefined) this.#world.input(node, { kind: "persisted", zxid });
  }

  /** Reports all stored epochs, and does so immediately from now on. */
  reportStored(): void {
    this.slowEpochs.clear();
    for (const report of this.#unreported.splice(0)) report();
  }

  /** The process has crashed, and its pending disk work is lost. */
  forget(sid: number): void {
    this.#unpersisted.delete(sid);
    this.#unsent.delete(sid);
  }

  /** In a random order, the server's disk makes no progress. */
  stall(sid: number): void {
    this.#world.schedule.stalled.add(`log ${sid}`).add(`files ${sid}`);
  }

  /** Takes a snapshot of the durable state, and optionally purges what precedes it. */
  snapshot(node: PeerNode, purges: boolean): void {
    const { store } = node;
    const { database, lastZxid } = this.recover(node);
    if (lastZxid <= (store.snapshots.at(-1)?.zxid ?? 0)) return;
    store.snapshots.push({ zxid: lastZxid, bytes: streamOf(database.snapshotSource()) });
    if (!purges) return;
    store.snapshots = store.snapshots.slice(-1);
    store.isPurged = true;
    store.log = store.log.filter(({ zxid }) => zxid > lastZxid - 2);
  }

  #logTasks(node: PeerNode, entries: readonly LogEntry[], crashes: Crashes): (() => void)[] {
    return entries.map((entry, at) => () => {
      const { zxid } = entry;
      if (crashes({ kind: "log", zxid })) return;
      node.store.log.push(entry);
      const endsBatch = at === entries.length - 1 || this.#world.schedule.rng?.below(2) === 0;
      if (!endsBatch) return;
      if (this.slow.has(node.sid)) this.#unpersisted.set(node.sid, zxid);
      else this.#reportDurable(node, { kind: "persisted", zxid });
    });
  }

  /** One task for each file, because a crash may come between two, and then the messages that waited for them. */
  #fileTasks(node: PeerNode, ready: PeerReady, crashes: Crashes): (() => void)[] {
    const { sid, store } = node;
    const { epochs, memberships, sendAfterPersist } = ready;
    const tasks: (() => void)[] = [];
    if (memberships !== undefined) tasks.push(() => Object.assign(store, { view: memberships }));
    for (const kind of ["accepted", "current"] as const) {
      const epoch = epochs?.[kind];
      if (epoch !== undefined)
        tasks.push(() => crashes({ kind, epoch }) || Object.assign(store, { [kind]: epoch }));
    }
    if (epochs !== undefined || memberships !== undefined) {
      const stored = { kind: "epochsStored", accepted: epochs?.accepted, current: epochs?.current } as const;
      const report = (): void => this.#reportDurable(node, stored);
      tasks.push(() => (this.slowEpochs.has(sid) ? this.#unreported.push(report) : report()));
    }
    for (const send of sendAfterPersist) {
      tasks.push(() => {
        if (this.slow.has(sid)) this.#unsent.set(sid, [...(this.#unsent.get(sid) ?? []), send]);
        else if (!crashes({ kind: "sendAfterPersist", packet: packetOf(send.bytes) }))
          this.#network.sendBytes(node, send.link, send.bytes);
      });
    }
    return tasks;
  }

  /** A host reports a write before its disk does other work. Instant writes are in the middle of a step, and wait. */
  #reportDurable(node: PeerNode, input: PeerInput): void {
    if (this.#world.schedule.rng === undefined) this.#world.inputLater(node, input);
    else this.#world.input(node, input);
  }

  #inspect(node: PeerNode, { link, zxid }: PeerReady["inspections"][number]): void {
    const { log } = node.store;
    const atOrBelow = log.findLast((entry) => entry.zxid <= zxid)?.zxid;
    const above = log.find((entry) => entry.zxid > zxid)?.zxid;
    const sizes = { bytes: this.logBytes, snapshotBytes: 1_000_000 };
    this.#world.inputLater(node, { kind: "logInspected", link, zxid, atOrBelow, above, ...sizes });
  }

  #job(node: PeerNode, job: StorageJob): PeerInput {
    const { store } = node;
    switch (job.kind) {
      case "installSnapshot":
        store.isDamaged = false;
        store.isPurged = true;
        store.log = [];
        store.snapshots = [{ zxid: job.zxid, bytes: streamOf(job.database.snapshotSource()) }];
        return { kind: "snapshotInstalled", zxid: job.zxid };
      case "truncate": {
        const snapshots = store.snapshots.filter(({ zxid }) => zxid <= job.zxid);
        if (snapshots.length === 0 && store.isPurged)
          return { kind: "truncateRejected", reason: "no snapshot below" };
        store.snapshots = snapshots;
        store.log = store.log.filter(({ zxid }) => zxid <= job.zxid);
        return { kind: "recovered", ...this.recover(node) };
      }
      case "makeLogRoom":
        return { kind: "logRoomMade", fits: true };
      case "reload":
        return { kind: "recovered", ...this.recover(node) };
    }
  }
}
