// Holds one of each exclusive recipe, and works on each while it is held. It reports its events to the parent.

import { connect } from "menagerie";
import {
  type Hold,
  LeaderLatch,
  LeaderSelector,
  Lock,
  LockingQueue,
  MultiLock,
  ReadWriteLock,
  Semaphore,
  SetPartitioner,
  WorkerIds,
} from "menagerie/recipes";
import { until } from "../until.ts";

/** The common interface of the recipes' holds. */
type Held = Pick<Hold, "signal">;

/**
 * `works`: it was just held, and an action that only the holder may perform was done.
 * `resumed`: the process continues after a pause that the parent requested.
 */
export interface HolderEvent {
  readonly what: string;
  readonly event: "held" | "works" | "lost" | "resumed";
}

const [servers, name] = process.argv.slice(2) as [string, string];
// Long enough that a busy machine does not end a hold before the test's fault does.
const SESSION_TIMEOUT_MS = 5_000;
const zk = await connect(servers, {
  sessionTimeoutMs: SESSION_TIMEOUT_MS,
  backoff: { initialMs: 5, maxMs: 50 },
});

const recipes: Readonly<Record<string, () => Promise<Held>>> = {
  lock: () => new Lock(zk, "/lock").acquire(),
  "write lock": () => new ReadWriteLock(zk, "/read-write-lock").acquireWrite(),
  "multi-lock": () => new MultiLock(zk, ["/multi/a", "/multi/b"]).acquire(),
  semaphore: () => new Semaphore(zk, "/semaphore", { maxLeases: 1 }).acquire(),
  "leader selector": () =>
    new Promise((resolve) => {
      void new LeaderSelector(zk, "/selector").run(async (_, signal) => {
        resolve({ signal });
        await new Promise((end) => signal.addEventListener("abort", end));
      });
    }),
  "leader latch": () => new LeaderLatch(zk, "/latch", { id: name }).start().lead(),
  "worker id": () =>
    until(
      "a free id",
      async () => (await new WorkerIds(zk, "/workers", { count: 1 }).claim()).hold,
      Infinity,
    ),
  item: () => new LockingQueue(zk, "/queue").take(),
  partition: async () => {
    const partitioner = new SetPartitioner(zk, "/set", {
      items: ["a"],
      settleMs: 50,
      identifier: name,
    }).start();
    for (;;) {
      const partition = await partitioner.acquired();
      if (partition.items.length > 0) return partition;
      await new Promise((resolve) => partition.signal.addEventListener("abort", resolve));
    }
  },
};

const report = (what: string, event: HolderEvent["event"]): void =>
  void process.send!({ what, event } satisfies HolderEvent);

// A signal from outside could land between a check and its step, a gap that only fencing tokens close.
process.on("message", () => {
  process.kill(process.pid, "SIGSTOP");
  report("process", "resumed");
});

for (const [what, get] of Object.entries(recipes)) {
  void get().then(({ signal }) => {
    report(what, "held");
    const work = setInterval(() => {
      // Check before each step, as the manual advises.
      if (!signal.aborted) report(what, "works");
    }, 20);
    const stop = (): void => {
      clearInterval(work);
      report(what, "lost");
    };
    if (signal.aborted) stop();
    else signal.addEventListener("abort", stop);
  });
}
