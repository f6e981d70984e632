import { historyStartMs } from "../../storage/history-start.ts";
import { diskFor } from "../disk/optional-disks.ts";
import type { ServerContext } from "../server-context.ts";
import { repeat } from "../timers.ts";

const TICK_MS = 1000;
/** Another process may purge too. */
const TICKS_PER_READING = 10;

/** Feeds the gauge `history_start_time` until the returned function is called. */
export function watchHistoryStart({
  ports,
  storage,
  metrics,
}: Pick<ServerContext, "ports" | "storage" | "metrics">): () => void {
  const files = { disk: diskFor(ports, "listings"), directory: storage.directory };
  let startMs: number | undefined;
  let isReading = false;
  let ticks = 0;
  let changes = storage.owner.changes;
  const read = async (): Promise<void> => {
    if (isReading) return;
    isReading = true;
    changes = storage.owner.changes;
    startMs = await historyStartMs(files, ports.clock.now().wallMs).catch(() => undefined);
    isReading = false;
  };
  metrics.registry.registerGauges({
    history_start_time: () => (startMs === undefined ? null : Math.ceil(startMs / 1000)),
  });
  void read();
  return repeat(ports, TICK_MS, () => {
    if (++ticks % TICKS_PER_READING === 0 || startMs === undefined || changes !== storage.owner.changes)
      void read();
  });
}
