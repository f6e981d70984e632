import {
  type Complete,
  integer,
  type OptionsOf,
  oneOf,
  options,
  type Schema,
} from "../base/arguments/index.ts";
import type { Client } from "../client/index.ts";
import { znodeData } from "../protocol/argument-schemas.ts";
import { TTL_MS_MAX } from "../protocol/ephemeral-owner.ts";
import { ignoreCode, isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import { checkClientAndPath } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { ERRORS, report } from "./internal/report.ts";
import { retryAcrossSessions } from "./internal/retry.ts";
import { ensureContainer } from "./internal/znode-calls.ts";

export const PERSISTENT_TTL_NODE = options({
  /** How long the znode survives after its last refresh. It is refreshed every `ttlMs / 2`. */
  ttlMs: integer({ from: 2, to: TTL_MS_MAX, unit: "ms" }).required(),
  /** The data to store in the znode. Default: empty. */
  data: znodeData.default("", "empty"),
  ...ERRORS.fields,
});
/** Options for {@link PersistentTtlNode}. */
export interface PersistentTtlNodeOptions extends OptionsOf<typeof PERSISTENT_TTL_NODE> {}

const REMOVAL: Schema<"byTtl" | "now"> = oneOf("byTtl", "now");

const TOUCH = "touch";

/**
 * A znode that survives connection losses and session expiry, but not the end of its process. The process refreshes it
 * periodically, and the server deletes it after `ttlMs` without a refresh. Requires `extendedTypesEnabled` on the
 * servers.
 *
 * Layout (Curator's PersistentTtlNode): the container `<path>` stores the data, and its child `<path>/touch` has the
 * TTL.
 */
export class PersistentTtlNode implements AsyncDisposable {
  /** The path of the znode. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: Complete<typeof PERSISTENT_TTL_NODE.fields>;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #touching: Promise<void> | undefined;
  #isClosed = false;

  constructor(client: Client, path: string, options: PersistentTtlNodeOptions) {
    checkClientAndPath("PersistentTtlNode", client, path);
    this.path = path;
    this.#client = client;
    this.#options = PERSISTENT_TTL_NODE.read(options, "PersistentTtlNode");
  }

  /**
   * Creates the znode and starts refreshing it.
   * @throws KeeperError UNIMPLEMENTED if TTL znodes are not enabled on the servers
   */
  async start(options: WaitOptions = {}): Promise<this> {
    const deadline = startDeadline(`creating ${this.path}`, options, "PersistentTtlNode.start");
    await this.#touch(deadline);
    await retryAcrossSessions(this.#client, () =>
      this.#client.set(this.path, this.#options.data, deadline.options),
    );
    this.#plan();
    return this;
  }

  /** Stops refreshing the znode. "now" (the default) deletes it immediately, and "byTtl" lets it expire. */
  async close(removal: "byTtl" | "now" = "now"): Promise<void> {
    REMOVAL.check(removal, "PersistentTtlNode.close", "removal");
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#touching;
    if (removal === "byTtl") return;
    await retryAcrossSessions(this.#client, () => this.#client.deleteAll(this.path)).catch(
      ignoreCode("NONODE"),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #plan(): void {
    if (this.#isClosed) return;
    const { ttlMs } = this.#options;
    this.#timer = setTimeout(() => {
      const deadline = new Deadline(`touching ${this.path}`, { deadlineMs: ttlMs });
      // A failed refresh is not fatal: it is reported and retried after another half TTL.
      this.#touching = this.#touch(deadline)
        .catch((error) => report(`${this.path} could not be refreshed`, error, this.#options))
        .finally(() => this.#plan());
    }, ttlMs / 2);
  }

  async #touch(deadline: Deadline): Promise<void> {
    const touch = childOf(this.path, TOUCH);
    const write = () => this.#client.set(touch, "", deadline.options);
    while ((await retryAcrossSessions(this.#client, write).catch(ignoreCode("NONODE"))) === undefined)
      await this.#create(touch, deadline);
  }

  async #create(touch: string, deadline: Deadline): Promise<void> {
    const { ttlMs, data } = this.#options;
    await ensureContainer(this.#client, this.path, deadline);
    try {
      await retryAcrossSessions(this.#client, () =>
        this.#client.create(touch, { mode: "persistent-ttl", ttlMs, ...deadline.options }),
      );
      await retryAcrossSessions(this.#client, () => this.#client.set(this.path, data, deadline.options));
    } catch (error) {
      if (!isCode(error, "NODEEXISTS", "NONODE")) throw error;
    }
  }
}
