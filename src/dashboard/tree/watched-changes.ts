import { setTimeout, wallMs } from "../../base/real-time.ts";
import type { Client, GapEvent, WatchEvent } from "../../client/index.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { LIMITS } from "../limits.ts";
import type { Changes, ZnodeChange } from "../shared/api.ts";

/** A watch on the whole tree costs the server one event for each write, so it ends soon after the last poll. */
const IDLE_MS = 10_000;

interface Recording {
  /** Null marks a place at which changes may be missing. */
  readonly entries: (ZnodeChange | null)[];
  /** The cursor after the last entry. */
  end: number;
  readonly idleTimer: NodeJS.Timeout;
}

/** Learns of changes through a recursive watch on the root. Watch events report neither the author nor ACL changes. */
export class WatchedChanges {
  readonly #recordings = new WeakMap<Client, Promise<Recording>>();

  async since(client: Client, after: number | undefined): Promise<Changes> {
    const { entries, end, idleTimer } = await this.#recordings.getOrInsertComputed(client, () =>
      this.#record(client),
    );
    idleTimer.refresh();
    const start = end - entries.length;
    const isKnown = after !== undefined && after >= start && after <= end;
    const news = entries.slice(isKnown ? after - start : 0);
    const hasGap = after !== undefined && (!isKnown || news.includes(null));
    return { changes: news.filter((entry) => entry !== null), cursor: end, hasGap };
  }

  async #record(client: Client): Promise<Recording> {
    const watch = await client.watch("/", { mode: "persistent-recursive" }).catch((error) => {
      this.#recordings.delete(client);
      throw error;
    });
    const idleTimer = setTimeout(() => {
      this.#recordings.delete(client);
      void watch.close();
    }, IDLE_MS).unref();
    // Cursors start at the time in microseconds, so that the cursor of an earlier recording is recognised as a gap.
    const recording: Recording = { entries: [], end: wallMs() * 1000, idleTimer };
    watch.on((event) => append(recording, event));
    return recording;
  }
}

function append(recording: Recording, event: WatchEvent | GapEvent): void {
  if (event.type === "childrenChanged") return;
  const { entries } = recording;
  if (event.type === "gap") entries.push(null);
  else {
    const zxid = event.zxid === undefined ? null : zxidText(event.zxid);
    entries.push({ kind: event.type, path: event.path, time: wallMs(), zxid, session: null });
  }
  recording.end++;
  if (entries.length >= 2 * LIMITS.changesMax) entries.splice(0, LIMITS.changesMax);
}
