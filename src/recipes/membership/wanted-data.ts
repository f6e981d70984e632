import { Buffer } from "node:buffer";
import { type Data, ZooKeeperError } from "../../client/index.ts";
import { itemBytes } from "../queues/queue-layout.ts";
import { outcomeOf } from "../shared/retry.ts";

/** Computes the data of an update from the data before it. It may run several times, and must not throw. */
export type DataChange = (current: Data) => Data;

/** Returns the data that is wanted from now on, after another client has written `found` to the znode. */
export type EditFollower = (wanted: Data, found: Data) => Data;

interface Version {
  data: Data;
  readonly change?: DataChange;
  isSentByOther?: boolean;
}

/**
 * The data that a program wants in the znode of its `PersistentNode`. An *update* is one call of `setData`. Updates can
 * overlap or be rejected, and the znode can be created again at any time. Every write therefore sends the data of the
 * newest update that has not been rejected.
 */
export class WantedData {
  /**
   * The data of rejected updates that may nevertheless have reached the znode. It is kept so that `PathOwner` can
   * recognise it there, and restore the wanted data.
   */
  rejected: Data[] = [];
  /** The confirmed data, followed by that of the pending updates. */
  readonly #versions: Version[];

  constructor(data: Data) {
    this.#versions = [{ data }];
  }

  get newest(): Data {
    return this.#versions.at(-1)!.data;
  }

  /**
   * Returns the newest data, which the caller is about to write. `sender` is the update that makes this write, if any.
   * If the data belongs to another update, it may reach the znode even if that other update fails, so the error of that
   * update gets the outcome "unknown".
   */
  toSend(sender?: object): Data {
    const newest = this.#versions.at(-1)!;
    newest.isSentByOther ||= newest !== sender;
    return newest.data;
  }

  /** Returns a function that says whether data found in the znode may have been written by this program. */
  recogniser(): (found: Data) => boolean {
    const own = [...this.#versions.map(({ data }) => data), ...this.rejected];
    return (found) => includesData(own, found);
  }

  /** Takes over an edit by another client, and computes the pending updates again on top of it. */
  follow(found: Data, follower: EditFollower): void {
    if (this.recogniser()(found)) return;
    let data = follower(this.#versions[0]!.data, found);
    for (const [at, version] of this.#versions.entries())
      version.data = data = at === 0 ? data : version.change!(data);
  }

  /** Runs one update. Each attempt of `write` must send the newest data, so that it cannot undo a later update. */
  async update(data: Data | DataChange, write: (newest: () => Data) => Promise<void>): Promise<void> {
    const change = typeof data === "function" ? data : () => data;
    const version = { data: change(this.newest), change, isSentByOther: false };
    const versions = this.#versions;
    versions.push(version);
    try {
      await write(() => this.toSend(version));
      versions.splice(0, Math.max(0, versions.indexOf(version)));
    } catch (error) {
      if (versions.includes(version)) versions.splice(versions.indexOf(version), 1);
      if (version.isSentByOther && error instanceof ZooKeeperError) error.withOutcome("unknown");
      if (outcomeOf(error) === "unknown") this.rejected.push(version.data);
      throw error;
    }
  }
}

export function includesData(all: readonly Data[], found: Data): boolean {
  return all.some((data) => Buffer.compare(itemBytes(data ?? ""), itemBytes(found ?? "")) === 0);
}
