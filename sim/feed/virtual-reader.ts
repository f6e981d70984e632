import type { Rng, Timer } from "../../src/base/ports.ts";
import type { Client } from "../../src/client/client.ts";
import type { ChangeEvent } from "../../src/protocol/feed.ts";
import type { ReadStream } from "./stream-equals-log.ts";

/** A program that reads the feed. It sometimes stalls, and sometimes restarts with only the id of its last event. */
export class VirtualReader implements ReadStream {
  readonly path: string;
  readonly isRecursive: boolean;
  readonly events: ChangeEvent[] = [];
  /** Restarts in the middle of a txn. */
  cuts = 0;
  /** Resets that the reader did not request. */
  forcedResets = 0;
  /** Set this to stop the stalls and restarts. */
  isFaultFree = false;

  constructor(path: string, isRecursive: boolean) {
    this.path = path;
    this.isRecursive = isRecursive;
  }

  /** Reads the feed forever. */
  async run(client: Client, rng: Rng, timer: Timer): Promise<never> {
    const pause = () => new Promise<void>((resolve) => timer.after(rng.below(1500), resolve));
    const chance = (oneIn: number): boolean => !this.isFaultFree && rng.below(oneIn) === 0;
    for (let from = "0"; ; await pause()) {
      for await (const event of client.changes(this.path, { from, recursive: this.isRecursive })) {
        if (event.kind === "reset" && from !== "state") this.forcedResets++;
        this.events.push(event);
        from = event.id;
        if (chance(60)) await pause();
        if (chance(from.includes(".") ? 8 : 80)) break;
      }
      if (chance(4)) from = "state";
      if (from.includes(".")) this.cuts++;
    }
  }
}
