import { type Client, ClosedError } from "../../client/index.ts";
import type { PersistentNode } from "../membership/persistent-node.ts";
import { Deadline } from "../shared/deadline.ts";
import { Mutex } from "../shared/mutex.ts";
import { awaitCleanup } from "../shared/shutdown.ts";
import type { ServiceType } from "./service-instance.ts";

/** The znode of one registration. It orders the updates among themselves, and with the end of the registration. */
export class InstanceNode {
  readonly node: PersistentNode;
  readonly #client: Client;
  readonly #type: ServiceType;
  /** Updates are written in turn, so that none carries the changes of one that is rejected. */
  readonly #updating = new Mutex();
  #isClosed = false;

  constructor(client: Client, node: PersistentNode, type: ServiceType) {
    this.node = node;
    this.#client = client;
    this.#type = type;
  }

  /** Runs `write` after the earlier updates. Resolves without it if the znode is deleted first, which makes it moot. */
  async update(write: () => Promise<void>, deadline: Deadline): Promise<void> {
    const wasOpen = !this.#isClosed;
    const unlock = await this.#updating.lock(deadline);
    try {
      await write();
    } catch (error) {
      const isMoot = wasOpen && this.#isClosed && this.#type !== "PERMANENT";
      if (!isMoot || !(error instanceof ClosedError)) throw error;
    } finally {
      unlock();
    }
  }

  close(): Promise<void> {
    this.#isClosed = true;
    // No expiry removes a STATIC instance, so it would stay for ever if the client were closed too early.
    if (this.#type === "STATIC") return this.node.close();
    return awaitCleanup(this.#client, this.#type === "PERMANENT" ? this.#leave() : this.node.close());
  }

  /** The znode stays, so the pending updates still matter. */
  async #leave(): Promise<void> {
    const unlock = await this.#updating.lock(new Deadline(`updating ${this.node.path}`));
    await this.node.close().finally(unlock);
  }
}
