// Much data, large values and many members, on the TLS ensemble that `menagerie init` writes.
import type { Drill } from "../drill.ts";
import { LARGE_PREALLOCATION, LargeValues } from "../load/large-values.ts";
import type { Operator } from "../operator.ts";
import { must } from "../procedures.ts";
import { BASELINE } from "../products.ts";

const MB = 1_000_000;
/** Shrinks the amounts of data, for work on the drills themselves. */
const SCALE = Number(process.env.DRILL_DATA_SCALE ?? 1);
const MISSED_BYTES = 300 * MB * SCALE;
/** A leader of either product keeps this many for a DIFF. */
const TXNS_IN_MEMORY = 500;
const SLOW_BYTES_PER_S = 10 * MB;
/** Apache must transfer a whole snapshot within `initLimit`, so its guide advises a higher one for much data. */
const APACHE_INIT_LIMIT = 150;

const FROM_INIT = { fromInit: true, reconfig: true, isCpuBound: true, startsStopped: true } as const;

/** The maintenance of an ensemble with large values. Each step ends with a comparison of the values. */
class Maintenance {
  readonly #op: Operator;
  readonly #values: LargeValues;
  readonly #missedTxns: number;

  /** @param missedTxns how many small writes a member misses during its restart, besides the large ones */
  constructor(op: Operator, valueBytes: number, missedTxns = 0) {
    this.#op = op;
    this.#missedTxns = missedTxns;
    this.#values = new LargeValues(op.site, op.site.setup.dataBytes!, valueBytes);
  }

  async run(): Promise<void> {
    const op = this.#op;
    await this.#start(2, 3);
    await this.#start(1);
    await op.startClients();
    await this.#write(op.site.setup.dataBytes!);
    await this.#rollingRestart();
    await this.#slowFollower();
    await this.#newMember();
    await this.#exchangeFiles();
    await this.#restore();
  }

  async #rollingRestart(): Promise<void> {
    const op = this.#op;
    for (const id of [...(await op.followers()), await op.leader()]) {
      await op.stop(id);
      await this.#write(MISSED_BYTES);
      if (this.#missedTxns > 0) must(await op.write(this.#missedTxns), "the small writes");
      await this.#start(id);
      await this.#verify(id, "its restart");
    }
  }

  async #slowFollower(): Promise<void> {
    const op = this.#op;
    const [slow] = (await op.followers()) as [number];
    op.note(`slow link to ${slow}`);
    // The large writes can cost Apache its leader, and the next one must not have a fast link.
    for (const id of op.ids) if (id !== slow) op.hazards.slowLink(id, slow, SLOW_BYTES_PER_S);
    const lagMs = await op.load.timeLag(op.server(slow), async () => {
      await this.#write(MISSED_BYTES);
      await this.#verify(slow, "catching up over a slow link");
    });
    op.measure("catching up over a slow link ms", lagMs);
    op.heal();
    must(await op.settle(), "serving after the slow link");
  }

  /** It replaces a follower, so the machine never holds more than three trees. */
  async #newMember(): Promise<void> {
    const op = this.#op;
    const [old] = (await op.followers()) as [number];
    await op.stop(old);
    op.server(old).empty();
    await op.addServer(4);
    await Promise.all([this.#start(4), this.#write(MISSED_BYTES)]);
    must(await op.reconfig({ add: [4], remove: [old] }), "the reconfig");
    await this.#verify(4, "joining");
  }

  /** Apache starts on a follower's files and adds to them. Then the product under test starts on Apache's. */
  async #exchangeFiles(): Promise<void> {
    const op = this.#op;
    const [id] = (await op.followers()) as [number];
    for (const product of [BASELINE, "subject"]) {
      await op.stop(id);
      op.use(product, id);
      await this.#start(id);
      await this.#write(MISSED_BYTES / 6);
      await this.#verify(id, `its change to ${product}`);
    }
  }

  async #restore(): Promise<void> {
    const op = this.#op;
    // The two procedures differ in what they do to sessions, so those are compared up to here.
    await op.awaitSessions();
    const groups = op.groups.splice(0);
    op.measure(
      "sessions lost before the restore",
      groups.reduce((sum, { lost }) => sum + lost, 0),
    );
    await Promise.all(groups.flatMap(({ clients }) => clients.map((client) => client.close())));
    await op.pauseLoad();
    const restore = op.isApache ? await this.#copyFiles() : await this.#takeBackup();
    must(await op.attempt((client) => client.set(this.#values.newestPath, "a mistake")), "the mistake");
    op.note("restore");
    await restore();
    must(await op.settle(), "serving after the restore");
    for (const id of op.ids) await this.#verify(id, "the restore", id === 4 ? "all" : "sample");
  }

  async #takeBackup(): Promise<() => Promise<unknown>> {
    const { members, programs, site } = this.#op;
    const access = site.initFiles!.accessTo(members);
    const { code, text } = await programs.menagerie([
      "history",
      this.#values.newestPath,
      "--last",
      "1",
      ...access,
    ]);
    this.#op.expect(code === 0, `history shows the last write: ${text.slice(-300)}`);
    await programs.mustRun("backup", "backups/manual", ...access);
    return () => programs.mustRun("restore", "backups/manual", "--yes", ...access);
  }

  async #copyFiles(): Promise<() => Promise<unknown>> {
    const op = this.#op;
    await op.withClient(4, (client) => client.sync());
    await op.stop(4);
    const copy = op.saveFiles(4, "backups/manual");
    return async () => {
      await op.kill();
      for (const server of op.members) server.replaceFiles(copy);
      await this.#start();
    };
  }

  async #start(...ids: number[]): Promise<void> {
    for (const server of this.#op.servers(...ids))
      if (server.product.kind !== "menagerie") server.configure({ initLimit: APACHE_INIT_LIMIT });
    must(await this.#op.start(...ids), `starting ${ids.join() || "all"}`);
  }

  async #write(bytes: number): Promise<void> {
    await this.#values.write(this.#op.server(await this.#op.leader()), bytes);
    this.#op.note(`wrote ${bytes / MB} MB`);
  }

  async #verify(id: number, after: string, extent: "all" | "sample" = "sample"): Promise<void> {
    const areRight = await this.#values.areOn(this.#op.server(id), extent);
    this.#op.note(`the values on ${id} are ${areRight ? "right" : "wrong"}`);
    this.#op.expect(areRight, `server ${id} has the acknowledged values after ${after}`);
  }
}

const GROUPS = [[1, 2, 3], [4, 5, 6], [7]];

export const DRILLS: readonly Drill[] = [
  {
    name: "heavy-data",
    summary:
      "2.5 GB go through a rolling restart, a slow follower, a new member, Apache's files and a restore.",
    ...FROM_INIT,
    dataBytes: 2500 * MB * SCALE,
    config: { ...LARGE_PREALLOCATION, "admin.restore.maxBytes": 3000 * MB },
    // Each restart ends with a snapshot. Otherwise random snapshot intervals give one product a much shorter DIFF.
    properties: { "zookeeper.snapshotSizeFactor": "-1" },
    sessionTimeoutsMs: [30_000],
    run: (op) => new Maintenance(op, MB, TXNS_IN_MEMORY).run(),
  },
  {
    name: "huge-values",
    summary: "Values of 50 MB go through the same steps.",
    ...FROM_INIT,
    dataBytes: 300 * MB,
    config: LARGE_PREALLOCATION,
    properties: { "jute.maxbuffer": String(50 * MB + 1024) },
    sessionTimeoutsMs: [30_000],
    run: (op) => new Maintenance(op, 50 * MB).run(),
  },
  {
    name: "groups-and-observers",
    summary:
      "Seven voters in three groups and ten observers lose their leader twice, a whole group, and all observers.",
    ...FROM_INIT,
    voters: 7,
    observers: 10,
    config: Object.fromEntries(GROUPS.map((ids, at) => [`group.${at + 1}`, ids.join(":")])),
    sessionTimeoutsMs: [30_000],
    writeIntervalMs: 1000,
    async run(op) {
      const observers = op.ids.slice(7);
      // Seventeen JVMs that start at once would exceed the operator's deadline.
      for (const ids of [[4, 5, 6, 7], ...op.ids.map((id) => [id])]) await op.start(...ids);
      must(await op.settle(), "the first start");
      await op.startClients();
      const expectService = async (when: string): Promise<void> =>
        op.expect((await op.write()) && (await op.settle()), `all running members serve ${when}`);

      const killed = await op.leader();
      await op.kill(killed);
      await expectService("after a kill of the leader");
      await op.start(killed);

      op.freeze(await op.leader());
      await expectService("while the leader is frozen");
      op.thaw();
      await expectService("after the frozen leader has returned");

      await op.kill(...GROUPS[1]!);
      await expectService("without one group");
      await op.start(...GROUPS[1]!);

      await Promise.all([op.freezeFor(13_000, ...observers), op.write(40, Buffer.alloc(MB / 2))]);
      await expectService("after all observers have returned at once");
    },
  },
];
