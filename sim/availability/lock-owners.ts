import type { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { releaseBoundMs } from "./release-bound.ts";
import { SESSION_TIMEOUTS_MS } from "./schedule.ts";
import { TimedClient, type TimedClientOptions } from "./timed-client.ts";

export interface Release {
  readonly name: string;
  readonly timeoutMs: number;
  /** From the client's death to the commit that deletes its ephemeral. Infinity if that exceeded all bounds. */
  readonly afterMs: number;
}

export interface ReleaseOutcome {
  readonly releases: readonly Release[];
  /** A checker's finding. */
  readonly failure: string | undefined;
}

/** Clients of each host and timeout that own an ephemeral znode, and die together. */
export class LockOwners {
  readonly #cluster: ScriptedCluster;
  readonly #owners: readonly TimedClientOptions[];
  readonly #clients: readonly TimedClient[];

  constructor(cluster: ScriptedCluster, hosts: readonly string[]) {
    this.#cluster = cluster;
    this.#owners = hosts.flatMap((host) =>
      SESSION_TIMEOUTS_MS.map((timeoutMs) => ({
        name: `${host}-${timeoutMs / 1000}s`,
        hosts: [host],
        timeoutMs,
        isWriter: false,
      })),
    );
    this.#clients = this.#owners.map(
      (owner) => new TimedClient(cluster, { ...owner, lock: `/${owner.name}` }),
    );
  }

  kill(): void {
    if (!this.#owners.every(({ name }) => this.#hasLock(name))) throw new Error("an owner lacks its lock");
    for (const client of this.#clients) client.kill();
  }

  /** Advances time until all locks are released. Call it at the moment of {@link kill}. */
  async releases(): Promise<Release[]> {
    const { world } = this.#cluster;
    const killedMs = world.nowMs;
    const releases = this.#owners.map(({ name, timeoutMs }) => ({
      name,
      timeoutMs,
      afterMs: Number.POSITIVE_INFINITY,
    }));
    await this.#cluster.advanceUntil(releaseBoundMs(Math.max(...SESSION_TIMEOUTS_MS)), () => {
      const released = releases.filter(({ name }) => !this.#hasLock(name));
      for (const each of released) each.afterMs = Math.min(each.afterMs, world.nowMs - killedMs);
      return released.length === releases.length;
    });
    return releases;
  }

  #hasLock(name: string): boolean {
    return this.#cluster.world.expected.tree.lookup(`/${name}`) >= 0;
  }
}
