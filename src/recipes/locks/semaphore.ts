import { type Complete, checkNoSurplus, type OptionsOf, options } from "../../base/arguments/index.ts";
import { type Client, MisuseError } from "../../client/index.ts";
import { SET_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { Hold } from "../holds/hold.ts";
import { createOwned } from "../holds/owned-znode.ts";
import { checkClientAndPath, count } from "../shared/argument-schemas.ts";
import { type Deadline, startDeadline, type WaitOptions, withRollback } from "../shared/deadline.ts";
import { abandonOwned, type OwnedZnode, releaseOwned } from "../shared/deletion.ts";
import { resumeAfterDenial } from "../shared/denials.ts";
import { pendingCleanups } from "../shared/pending-cleanups.ts";
import { clientName } from "../shared/process-name.ts";
import {
  isSession,
  isSessionExpired,
  isSessionRenewed,
  retryAcrossSessions,
  retryOverload,
} from "../shared/retry.ts";
import { type Wakeup, waitFor } from "../shared/wakeup.ts";
import { childrenIfExists, ensurePersistent, readZnode } from "../shared/znode-calls.ts";
import { hexGuid, textOf } from "../shared/znode-path.ts";
import { ACQUIRE_AS_STEP, LOCK, Lock } from "./lock.ts";

export const SEMAPHORE = options({
  /** The maximum number of permits held at once. All participants must use the same number. */
  maxLeases: count.required(),
  ...LOCK.fields,
});
/** Options for {@link Semaphore}. */
export interface SemaphoreOptions extends OptionsOf<typeof SEMAPHORE> {}

/** The paths of the guard lock and of the leases' parent, which depend on the layout. */
interface Places {
  readonly guard: string;
  readonly leases: string;
}

/**
 * A distributed semaphore with at most `maxLeases` holders at a time. A process first acquires an internal guard lock.
 * Only the guard's holder watches the leases, so releasing a lease wakes just one process.
 *
 * Layout (Curator): ephemeral sequential znodes `<path>/locks/_c_<uuid>-lock-<seq>` and
 * `<path>/leases/_c_<uuid>-lease-<seq>`. `maxLeases` is not stored.
 *
 * Layout (kazoo): ephemeral znodes `<path>-__lock__/<32 hex>__lock__<seq>` and `<path>/<32 hex>`. `<path>` stores
 * `maxLeases` as decimal text, and acquiring with a different number rejects with a MisuseError.
 * @example
 * ```ts
 * const downloads = new Semaphore(zk, "/limits/downloads", { maxLeases: 2 });
 * await using permit = await downloads.acquire({ deadlineMs: 10_000 });
 * ```
 */
export class Semaphore {
  /** The base path of the semaphore's znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: Complete<typeof SEMAPHORE.fields>;
  readonly #places: Places;
  readonly #guard: Lock;

  constructor(client: Client, path: string, options: SemaphoreOptions) {
    checkNoSurplus("Semaphore", arguments, 3);
    checkClientAndPath("Semaphore", client, path);
    this.path = path;
    this.#client = client;
    this.#options = SEMAPHORE.read(options, "Semaphore");
    const { maxLeases: _, ...lock } = this.#options;
    const { layout } = lock;
    this.#places =
      layout === "curator"
        ? { guard: childOf(path, "locks"), leases: childOf(path, "leases") }
        : { guard: `${path}-__lock__`, leases: path };
    // The guard is the waiter's position, so it must outlast a broken connection. That is safe, because it protects
    // only requests of its own session.
    this.#guard = new Lock(client, this.#places.guard, { ...lock, onSuspended: "keep" });
  }

  /** Waits for a free permit and resolves with a {@link Hold}, which the caller must release. */
  async acquire(options: WaitOptions = {}): Promise<Hold> {
    checkNoSurplus("Semaphore.acquire", arguments, 1);
    const deadline = startDeadline(`the semaphore ${this.path}`, options, "Semaphore.acquire");
    return resumeAfterDenial(this.#client, deadline, () => this.#acquire(deadline));
  }

  async #acquire(deadline: Deadline): Promise<Hold> {
    for (;;) {
      try {
        await this.#check(deadline);
        const guard = await this.#guard[ACQUIRE_AS_STEP](deadline);
        const lease = await this.#under(guard, deadline, () => this.#lease(deadline, guard));
        if (lease !== undefined) return new Hold(this.#client, lease, this.#options);
      } catch (error) {
        // NONODE means that the semaphore's znode was deleted while it was being checked.
        if (!isSessionExpired(error) && !isCode(error, "NONODE")) throw withRollback(this.#client, error);
      }
      await this.#client.when("connected", deadline.options);
    }
  }

  /**
   * Acquires a permit if one is free and no other call is waiting for one. Otherwise resolves with undefined, which can
   * also happen while another call is just taking a permit.
   */
  async tryAcquire(options: WaitOptions = {}): Promise<Hold | undefined> {
    checkNoSurplus("Semaphore.tryAcquire", arguments, 1);
    const deadline = startDeadline(`the semaphore ${this.path}`, options, "Semaphore.tryAcquire");
    return retryOverload(() => this.#tryAcquire(deadline), deadline);
  }

  async #tryAcquire(deadline: Deadline): Promise<Hold | undefined> {
    for (let isFull = false; !isFull;) {
      try {
        await this.#check(deadline);
        const guard = await this.#guard.tryAcquire(deadline.options);
        if (guard === undefined) break;
        const lease = await this.#under(guard, deadline, async () => {
          isFull = (await this.#count(deadline)) >= this.#options.maxLeases;
          return isFull ? undefined : this.#create(deadline);
        });
        if (lease !== undefined) return new Hold(this.#client, lease, this.#options);
      } catch (error) {
        if (!isSessionRenewed(this.#client, error) && !isCode(error, "NONODE"))
          throw withRollback(this.#client, error);
      }
    }
    return undefined;
  }

  /** Calls `take` and then releases the guard lock. The lease is given up if either step fails or the guard was lost. */
  async #under(
    guard: Hold,
    deadline: Deadline,
    take: () => Promise<OwnedZnode | undefined>,
  ): Promise<OwnedZnode | undefined> {
    let lease: OwnedZnode | undefined;
    try {
      lease = await take();
      // Without the guard, another process may have taken the same free slot.
      if (lease !== undefined && !guard.isHeld) {
        await deadline.until(releaseOwned(this.#client, lease));
        lease = undefined;
      }
      await deadline.until(guard.release());
      // The release stops waiting after a session timeout. Only a connection shows whether the lease has survived.
      if (lease !== undefined) await this.#client.when("connected", deadline.options);
      return lease !== undefined && isSession(this.#client, lease.stat.ephemeralOwner) ? lease : undefined;
    } catch (error) {
      guard.abandon();
      if (lease !== undefined) abandonOwned(this.#client, lease);
      throw error;
    }
  }

  /** Resolves with the number of permits currently held. */
  async held(options: WaitOptions = {}): Promise<number> {
    checkNoSurplus("Semaphore.held", arguments, 1);
    const count = await this.#count(startDeadline(`the leases of ${this.path}`, options, "Semaphore.held"));
    // A waiter that uses Curator creates its lease before it has a permit.
    return Math.min(count, this.#options.maxLeases);
  }

  /** Waits for a free lease and takes it, while holding the guard. Resolves with undefined if the guard is lost. */
  async #lease(deadline: Deadline, guard: Hold): Promise<OwnedZnode | undefined> {
    const hasSlot = await waitFor(this.#client, deadline, async (wakeup) => {
      if (!guard.isHeld) return false;
      return (await this.#count(deadline, wakeup)) < this.#options.maxLeases || undefined;
    });
    return hasSlot ? this.#create(deadline) : undefined;
  }

  async #count(deadline: Deadline, wakeup?: Wakeup): Promise<number> {
    const cleanups = pendingCleanups(this.#client, this.#places.leases);
    if (cleanups !== undefined) await deadline.until(cleanups);
    return (await childrenIfExists(this.#client, this.#places.leases, deadline, wakeup))?.length ?? 0;
  }

  #create(deadline: Deadline): Promise<OwnedZnode> {
    const { layout, data = clientName(this.#client) } = this.#options;
    const options =
      layout === "curator"
        ? ({ prefix: `_c_${crypto.randomUUID()}-lease-`, mode: "ephemeral-sequential", data } as const)
        : ({ prefix: hexGuid(), mode: "ephemeral", data, parentMode: "persistent" } as const);
    return createOwned(this.#client, this.#places.leases, options, deadline);
  }

  /** In kazoo's layout, stores `maxLeases` if it is not stored yet, and otherwise checks that it matches. */
  async #check(deadline: Deadline): Promise<void> {
    if (this.#options.layout !== "kazoo") return;
    const wanted = String(this.#options.maxLeases);
    await ensurePersistent(this.#client, this.path, deadline);
    for (;;) {
      const { data, stat } = await readZnode(this.#client, this.path, deadline);
      const found = textOf(data);
      if (found === wanted) return;
      if (found !== "")
        throw new MisuseError(
          `${this.path} has ${found} leases, not ${wanted}: all participants must use the same maxLeases`,
        );
      const store = () => this.#client[SET_IF_UNCHANGED](this.path, wanted, stat, deadline.options);
      await retryAcrossSessions(this.#client, store, deadline).catch(ignoreCode("BADVERSION"));
    }
  }
}
