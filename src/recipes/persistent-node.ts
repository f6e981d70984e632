import { type Complete, type OptionsOf, oneOf, options } from "../base/arguments/index.ts";
import { type Client, type Data, type Int64, MisuseError, type Stat } from "../client/index.ts";
import { aclEntries, znodeData } from "../protocol/argument-schemas.ts";
import { ignoreCode, isCode } from "../protocol/is-code.ts";
import { checkClientAndPath, ownData } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions } from "./internal/deadline.ts";
import { Denials, isDenied } from "./internal/denials.ts";
import { ERRORS } from "./internal/report.ts";
import {
  BUSY_PAUSE_MS,
  deleteEphemeral,
  deleteOnce,
  isEnded,
  isSession,
  isSessionExpired,
  isTransient,
  retry,
  withinSession,
} from "./internal/retry.ts";
import { Waiters } from "./internal/waiters.ts";
import { Wakeup } from "./internal/wakeup.ts";

export const PERSISTENT_NODE = options({
  /**
   * An "ephemeral" znode exists only while this process is alive. A "persistent" one outlives it. Default: "ephemeral".
   */
  mode: oneOf("ephemeral", "persistent").default("ephemeral"),
  /** The data to store in the znode. Default: empty. */
  data: znodeData.default("", "empty"),
  /** The znode's access control list. Default: `OPEN_ACL`. */
  acl: aclEntries.defaultText("`OPEN_ACL`"),
  /**
   * What to do if another session owns an ephemeral znode at this path, as can happen just after this program restarts:
   * "wait" until it is gone, or "replace" it. Default: "wait".
   */
  onForeign: oneOf("wait", "replace").default("wait"),
  /** Whether `close` deletes a persistent znode or leaves it. An ephemeral one is always deleted. Default: "delete". */
  onClose: oneOf("delete", "leave").default("delete"),
  ...ERRORS.fields,
});
/** Options for {@link PersistentNode}. */
export interface PersistentNodeOptions extends OptionsOf<typeof PERSISTENT_NODE> {}

/**
 * Keeps a znode in existence by recreating it whenever the session expires or another client deletes it.
 *
 * Layout (Curator's PersistentNode): the znode `<path>`. Missing parents are created.
 */
export class PersistentNode implements AsyncDisposable {
  /** The path of the znode. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: Complete<typeof PERSISTENT_NODE.fields>;
  readonly #wakeup = new Wakeup();
  readonly #stop = new AbortController();
  readonly #deadline: Deadline;
  readonly #waiters = new Waiters();
  #data: Data;
  #running: Promise<void> | undefined;
  #exists = false;
  #mayExist = false;
  /** The `ephemeralOwner` of the znode when it last existed. */
  #owner: Int64 | undefined;

  constructor(client: Client, path: string, options: PersistentNodeOptions = {}) {
    checkClientAndPath("PersistentNode", client, path);
    this.path = path;
    this.#client = client;
    this.#options = PERSISTENT_NODE.read(options, "PersistentNode");
    this.#data = this.#options.data;
    this.#deadline = new Deadline(`keeping ${path}`, { signal: this.#stop.signal });
  }

  /**
   * Starts maintaining the znode and resolves once it exists.
   * @throws MisuseError if this node was already started
   */
  async start(options: WaitOptions = {}): Promise<this> {
    const provided = WAIT.validate(options, "PersistentNode.start");
    if (this.#running !== undefined)
      throw new MisuseError(`${this.path} is already maintained: start can be called only once`);
    this.#running = this.#run();
    await this.created(provided);
    return this;
  }

  /** Resolves once the znode exists, as far as this process knows. */
  async created(options: WaitOptions = {}): Promise<void> {
    const deadline = startDeadline(`creating ${this.path}`, options, "PersistentNode.created");
    while (!this.#exists) await this.#waiters.wait(deadline);
  }

  /** Replaces the znode's data. The new data is also used whenever the znode is recreated. */
  async setData(data: Data, options: WaitOptions = {}): Promise<void> {
    znodeData.check(data, "PersistentNode.setData", "data");
    const deadline = startDeadline(`setting ${this.path}`, options, "PersistentNode.setData");
    const own = ownData(data);
    this.#data = own;
    for (;;) {
      await this.created(deadline.options);
      try {
        await retry(() => this.#client.set(this.path, own, deadline.options));
        return;
      } catch (error) {
        if (!isCode(error, "NONODE") && !isSessionExpired(error)) throw error;
        this.#exists = false;
        this.#wakeup.notify();
      }
    }
  }

  /** Stops maintaining the znode and deletes it, unless it is persistent and `onClose` is "leave". */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    if (this.#options.onClose === "leave" && this.#options.mode === "persistent") return;
    this.#exists = false;
    // `mayExist` also covers a create that was aborted before its reply arrived.
    if (!this.#mayExist) return;
    if (this.#options.mode === "persistent") await deleteOnce(this.#client, this.path, () => ({}));
    else await withinSession(this.#client, this.#deleteOurs());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const stop = this.#wakeup.notifyOnEnd(this.#client);
    const denials = new Denials(`maintaining ${this.path}`, this.#options);
    try {
      while (!this.#stop.signal.aborted) {
        try {
          this.#exists = await this.#ensure();
          denials.reset();
          if (this.#exists) this.#waiters.notify();
          await this.#wakeup.wait(this.#deadline);
        } catch (error) {
          // Until the znode has existed, a denial is the result of `start`.
          const isPaused = isDenied(error) && this.#owner !== undefined;
          if (!isPaused && !isSessionExpired(error) && !isTransient(error)) throw error;
          this.#exists = false;
          if (isPaused) await denials.pause(error, this.#deadline);
          if (isTransient(error)) await this.#deadline.pause(BUSY_PAUSE_MS);
          await this.#deadline.until(this.#client.when("connected"));
        }
      }
    } catch (error) {
      if (this.#stop.signal.aborted) return;
      this.#exists = false;
      this.#waiters.fail(`${this.path} is no longer maintained`, error, this.#options);
    } finally {
      stop();
      this.#waiters.notify();
    }
  }

  /** Creates the znode if needed and sets a watch on it. Returns false if another session owns it and we must wait. */
  async #ensure(): Promise<boolean> {
    for (;;) {
      const stat = await this.#probe();
      if (stat !== null && this.#isKept(stat)) {
        this.#mayExist = true;
        this.#owner = stat.ephemeralOwner;
        return true;
      }
      if (stat !== null && this.#options.onForeign !== "replace") return false;
      if (stat !== null) await deleteOnce(this.#client, this.path, () => this.#deadline.options);
      await this.#create();
    }
  }

  #probe(): Promise<Stat | null> {
    const call = { watch: this.#wakeup.at(this.path), ...this.#deadline.options };
    return retry(() => this.#client.exists(this.path, call));
  }

  async #create(): Promise<void> {
    this.#mayExist = true;
    const { mode, acl } = this.#options;
    const options = { data: this.#data, mode, acl, ...this.#deadline.options };
    // After NODEEXISTS, an attempt whose reply was lost or another client has created it. The caller checks the owner.
    await retry(() => this.#client.createAll(this.path, options)).catch(ignoreCode("NODEEXISTS"));
  }

  #isKept(stat: Stat): boolean {
    if (this.#options.mode === "persistent") return true;
    return isSession(this.#client, stat.ephemeralOwner);
  }

  async #deleteOurs(): Promise<void> {
    try {
      const stat = await retry(() =>
        this.#client.exists(this.path, { deadlineMs: Number.POSITIVE_INFINITY }),
      );
      if (stat !== null) await deleteEphemeral(this.#client, this.path, stat.ephemeralOwner);
    } catch (error) {
      // A rule that denies the read permits the deletion only if the znode is ours.
      if (isDenied(error) && this.#owner !== undefined)
        await deleteEphemeral(this.#client, this.path, this.#owner);
      // If the session has ended, the server deletes the znode.
      else if (!isSessionExpired(error) && !isEnded(error)) throw error;
    }
  }
}
