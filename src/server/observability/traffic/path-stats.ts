import { sumBy } from "../../../admin/top-traffic.ts";
import type { Log } from "../../../base/ports.ts";
import { createPrng } from "../../../base/prng.ts";
import type { PathStatsConfig } from "../../../config/config.ts";
import type { Request } from "../../../core/pipeline/connections/connection.ts";
import { coarserPath, pathLabel } from "./request-labels.ts";
import { TimeSlots } from "./time-slots.ts";
import { UsageTable } from "./usage-table.ts";

const KINDS = ["read", "write"] as const;
const ONE_REQUEST = { requests: 1, bytes: 0, time_ms: 0 };

/** Apache's `pathStats.*`: samples requests, and logs the paths that are read and written most often. */
export class PathStats {
  readonly #config: PathStatsConfig;
  readonly #rng = createPrng(1);
  readonly #slots: TimeSlots<Record<(typeof KINDS)[number], UsageTable>>;

  constructor(config: PathStatsConfig) {
    this.#config = config;
    this.#slots = new TimeSlots(config.slotCapacity, config.slotDurationMs, () => ({
      read: new UsageTable(coarserPath),
      write: new UsageTable(coarserPath),
    }));
  }

  count(request: Request, nowMs: number): void {
    const { sampleRate, depthMax } = this.#config;
    if (this.#rng.uint32() >= sampleRate * 2 ** 32) return;
    const path = pathLabel(request, depthMax);
    if (path !== undefined) this.#slots.at(nowMs)[request.operation.kind].add(path, undefined, ONE_REQUEST);
  }

  /** Logs one line for each of the top paths, with an estimate of its number of requests. */
  report(log: Log, nowMs: number): void {
    const { sampleRate, topPathsMax } = this.#config;
    for (const kind of KINDS) {
      const rows = this.#slots.values(nowMs).flatMap((tables) => [...tables[kind].rows]);
      const ranked = sumBy(rows, ({ key }) => key).sort((a, b) => b.requests - a.requests);
      for (const [at, { key, requests }] of ranked.slice(0, topPathsMax).entries())
        log.info(
          { rank: at + 1, path: key, requests: Math.round(requests / sampleRate) },
          `top ${kind} path`,
        );
    }
  }
}
