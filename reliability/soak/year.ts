import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect } from "../../src/client/index.ts";
import { until } from "../../test/support/until.ts";
import { bulkChurn } from "./bulk-churn.ts";
import { VISITOR, visit } from "./churn.ts";
import { CACHED_VALUES, DEADLINE_MS, type Installation } from "./installation.ts";
import { backupSeriesOf, costsOf, diskBytesOf, type Usage, usagesOf } from "./measure.ts";

/** What was measured in one month. */
export interface Month {
  readonly atMs: number;
  readonly requests: number;
  readonly usages: Record<string, Usage>;
  /** CPU time in µs, for a request of the daily load and for a round of the busy watch. */
  readonly requestCosts: Record<string, number>;
  readonly watchCosts: Record<string, number>;
  readonly peakDiskBytes: number;
  readonly backupSeries: readonly string[];
  readonly treeBytes: number;
  /** The changes of epoch without an election. */
  readonly rollovers: number;
}

/** The amount of work. */
export interface YearSize {
  readonly months: number;
  readonly days: number;
  readonly idleWatches: number;
  readonly busyRounds: number;
  readonly dayMs: number;
}

/** A full year writes more than the disk holds. */
const LARGE_VALUE = Buffer.alloc(100_000, "x");
const LARGE_WRITES = 26;
const PIPELINED = 400;
const ignore = (): void => undefined;

/** The work of a year. All months are alike, so whatever differs between them has accumulated. */
export class Year {
  readonly #installation: Installation;
  readonly #size: YearSize;
  readonly #resident: Client;
  readonly #bulk: AsyncGenerator<void, never>;
  readonly #beganMs = performance.now();
  #day = 0;
  #visits = 0;
  #peakDiskBytes = 0;

  /** @param resident a client that stays for the whole year */
  constructor(installation: Installation, size: YearSize, resident: Client) {
    this.#installation = installation;
    this.#size = size;
    this.#resident = resident;
    this.#bulk = bulkChurn(resident);
  }

  async setIdleWatches(client: Client): Promise<void> {
    await pipelined(this.#size.idleWatches, (at) => client.exists(`/tables/table-${at}`, { watch: ignore }));
  }

  async runMonth(): Promise<Month> {
    const installation = this.#installation;
    let requests = 0;
    this.#peakDiskBytes = 0;
    const requestCosts = await costsOf(installation, async () => {
      for (let day = 0; day < this.#size.days; day++) requests += await this.#runDay();
      return requests;
    });
    const watchCosts = await costsOf(installation, () => this.#toggleBusyWatch());
    const rollovers = await this.#changeLeaders();
    return {
      atMs: performance.now() - this.#beganMs,
      requests,
      usages: await usagesOf(installation),
      requestCosts,
      watchCosts,
      peakDiskBytes: this.#peakDiskBytes,
      backupSeries: backupSeriesOf(installation),
      treeBytes: Number(await installation.members[0]!.monitored("zk_tree_memory_bytes")),
      rollovers,
    };
  }

  /** Changes what each program shows, and resolves with the names of those that do not follow. */
  async staleProgramsIn(month: number, names: readonly string[]): Promise<string[]> {
    const installation = this.#installation;
    const text = `month ${month}`;
    await this.#resident.put("/app/files/month", text);
    await this.#resident.put("/app/values/month", String(month));
    await this.#resident.setJson("/shop/config", { greeting: text });
    const outputs: Record<string, () => string | Promise<string>> = {
      export: () => readFileSync(join(installation.directory, "files/month"), "utf8"),
      cache: () => installation.outputOf("cache"),
      service: async () => (await fetch(`http://127.0.0.1:${installation.servicePort}/relay`)).text(),
    };
    const follows = (name: string) => async () => {
      try {
        return (await outputs[name]!()).includes(text);
      } catch {
        return false;
      }
    };
    const results = await Promise.all(
      names.map((name) => until(`${name} follows`, follows(name), DEADLINE_MS / 3).catch(() => false)),
    );
    return names.filter((_, at) => !results[at]);
  }

  async #runDay(): Promise<number> {
    const { members, proxy } = this.#installation;
    const resident = this.#resident;
    const pace = sleep(this.#size.dayMs);
    const day = this.#day++;
    const direct = await this.#installation.connect(members[day % members.length]!, "app", VISITOR);
    let requests = await visit(direct, resident, this.#visits++);
    requests += await visit(await connect(proxy.address, VISITOR), resident, this.#visits++);
    await this.#bulk.next();
    const writes = Array.from({ length: LARGE_WRITES }, () => resident.set("/app/large", LARGE_VALUE));
    await Promise.all(writes);
    const changes = Math.ceil(CACHED_VALUES / 360);
    for (let at = day * changes; at < (day + 1) * changes; at++)
      await resident.set(`/app/values/${at % CACHED_VALUES}`, "b".repeat(100));
    await resident.put("/app/files/day", String(day));
    this.#peakDiskBytes = Math.max(this.#peakDiskBytes, diskBytesOf(this.#installation));
    await pace;
    return requests + 1 + LARGE_WRITES + changes + 1;
  }

  /** The watch is removed rather than fired, because the cost of a write would hide that of the watch. */
  async #toggleBusyWatch(): Promise<number> {
    const resident = this.#resident;
    const { busyRounds } = this.#size;
    await pipelined(busyRounds, () =>
      Promise.all([resident.get("/app/hot", { watch: ignore }), resident.removeWatches("/app/hot", "data")]),
    );
    return busyRounds;
  }

  /** The restarted member leads through a rollover and is killed. Then the same member as before leads again. */
  async #changeLeaders(): Promise<number> {
    const installation = this.#installation;
    const { restarted, setup } = installation;
    const epoch = async (): Promise<number> => Number((await restarted.zxid()) >> 32n);
    await setup.asAdmin("leader", "transfer", String(restarted.sid));
    await installation.untilServing();
    const first = await epoch();
    await pipelined(300, () => this.#resident.set("/app/hot", "y"));
    const rollovers = (await epoch()) - first;
    await restarted.kill();
    installation.launch(restarted);
    await installation.untilServing();
    const leader = installation.members[1]!;
    const { length } = leader.log();
    await setup.asAdmin("leader", "transfer", String(leader.sid));
    await installation.untilServing();
    // A new leader begins with a backup, whose buffers would count as the month's memory.
    const hasBackedUp = (): boolean => leader.log().includes("backup is stored and checked", length);
    await until("the new leader has taken a backup", hasBackedUp, DEADLINE_MS);
    return rollovers;
  }
}

async function pipelined(count: number, step: (at: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) await step(next++);
  };
  await Promise.all(Array.from({ length: PIPELINED }, lane));
}
