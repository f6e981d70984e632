import type { Deletion } from "../../storage/retention.ts";

class StalePlanError extends Error {}

/**
 * Serialises everything in a server that moves or deletes data files. Readers, such as history and backups, do not
 * queue here: they must not delay a sync, and have to tolerate a cron job's deletions anyway.
 */
export class DirectoryOwner {
  #queue: Promise<unknown> = Promise.resolve();
  #replacements = 0;
  #changes = 0;

  /** Increases after each replacement or deletion. */
  get changes(): number {
    return this.#changes;
  }

  /** Runs work alone, after all that was queued before it. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work);
    this.#queue = done.then(
      () => undefined,
      () => undefined,
    );
    return done;
  }

  /** Runs work that changes which files recovery needs: a snapshot install, a truncation or a repair. */
  replace<T>(work: () => Promise<T>): Promise<T> {
    return this.exclusively(() => {
      this.#replacements++;
      return this.#counted(work());
    });
  }

  /**
   * Runs a clean-up, and restarts it if a replacement outdates its plan. Only the deletions are exclusive, because
   * verifying large snapshots can take longer than a leader waits for a sync.
   */
  async cleanUp<T>(work: (deletion: Deletion) => Promise<T>): Promise<T> {
    for (;;) {
      const planned = await this.exclusively(async () => this.#replacements);
      try {
        return await work((step) =>
          this.exclusively(() =>
            planned === this.#replacements ? this.#counted(step()) : Promise.reject(new StalePlanError()),
          ),
        );
      } catch (error) {
        if (!(error instanceof StalePlanError)) throw error;
      }
    }
  }

  #counted<T>(change: Promise<T>): Promise<T> {
    const count = (): void => void this.#changes++;
    change.then(count, count);
    return change;
  }
}
