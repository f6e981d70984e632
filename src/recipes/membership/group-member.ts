import { checkNoSurplus, type OptionsOf, oneOf, options } from "../../base/arguments/index.ts";
import { type Client, type Data, MisuseError, ZooKeeperError } from "../../client/index.ts";
import { znodeData } from "../../protocol/argument-schemas.ts";
import { childOf } from "../../protocol/path.ts";
import type { CacheEvent } from "../caches/cached-node.ts";
import { ChildrenCache } from "../caches/children-cache.ts";
import { SKIP_UNREADABLE } from "../caches/tree-cache.ts";
import { checkClientAndPath, znodeName } from "../shared/argument-schemas.ts";
import { startDeadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { OPEN, RESET } from "../shared/lifecycle.ts";
import { REPORTS } from "../shared/report.ts";
import { PersistentNode } from "./persistent-node.ts";

export const GROUP_MEMBER = options({
  /** The data that other members see for this member. Default: empty. */
  payload: znodeData.default("", "empty"),
  /**
   * What to do if another session uses this id: "wait" until its znode is gone, or "replace" it at the start. A wait is
   * reported to `onWarning`. Default: "wait".
   */
  onForeign: oneOf("wait", "replace").default("wait"),
  ...REPORTS.fields,
});
/** Options for {@link GroupMember}. */
export interface GroupMemberOptions extends OptionsOf<typeof GROUP_MEMBER> {}

/**
 * Group membership. This process is listed in the group while it is alive, and keeps a cached list of all members.
 *
 * Layout (Curator's GroupMember): one ephemeral znode `<path>/<id>` per member, with the payload as its data.
 * @example
 * ```ts
 * const member = await new GroupMember(zk, "/servers", "host-1", { payload: "10.0.0.1" }).start();
 * console.log([...member.members().keys()]);
 * ```
 */
export class GroupMember implements AsyncDisposable {
  /** The group's znode. */
  readonly path: string;
  /** The member's id, or "" if this instance only observes the group. */
  readonly id: string;
  readonly #node: PersistentNode;
  readonly #cache: ChildrenCache;
  readonly #isMember: boolean;

  /** @param id a name that is unique in the group, or undefined to observe the group without joining it */
  constructor(client: Client, path: string, id: string | undefined, options: GroupMemberOptions = {}) {
    checkNoSurplus("GroupMember", arguments, 4);
    checkClientAndPath("GroupMember", client, path);
    if (id !== undefined) znodeName.check(id, "GroupMember", "id");
    const { payload, onForeign, onError, onWarning } = GROUP_MEMBER.read(options, "GroupMember");
    this.path = path;
    this.id = id ?? "";
    this.#isMember = id !== undefined;
    this.#node = new PersistentNode(client, childOf(path, id ?? "observer"), {
      data: payload,
      onForeign,
      onError,
      onWarning,
    });
    this.#cache = new ChildrenCache(client, path, { onError })[SKIP_UNREADABLE]();
  }

  /** Joins the group. Resolves once this process is a member and has loaded the member list. */
  async start(options: WaitOptions = {}): Promise<this> {
    checkNoSurplus("GroupMember.start", arguments, 1);
    const deadline = startDeadline(`joining ${this.path}`, options, "GroupMember.start");
    try {
      if (this.#isMember) await this.#node[OPEN](deadline);
      await this.#cache.start(deadline.options);
    } catch (error) {
      // A second call of `start` fails with a MisuseError, and must not undo the first.
      if (error instanceof MisuseError) throw error;
      const isUndone = this.#node[RESET]();
      throw !isUndone && error instanceof ZooKeeperError ? error.withOutcome("unknown") : error;
    }
    return this;
  }

  /** Returns a map from each member's id to its payload. */
  members(): Map<string, Uint8Array> {
    const nodes = this.#cache.nodes();
    return new Map(
      nodes.map(({ path, data }) => [path.slice(path.lastIndexOf("/") + 1), data ?? new Uint8Array(0)]),
    );
  }

  /**
   * Replaces this member's payload.
   * @throws MisuseError if this instance only observes the group
   */
  async setPayload(payload: Data, options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("GroupMember.setPayload", arguments, 2);
    znodeData.check(payload, "GroupMember.setPayload", "payload");
    if (!this.#isMember) throw new MisuseError("GroupMember.setPayload: an observer (no id) has no payload");
    await this.#node.setData(payload, WAIT.validate(options, "GroupMember.setPayload"));
  }

  /**
   * Calls `listener` when a member is `added`, `changed` or `removed`. Returns a function that removes the listener.
   */
  on(listener: (event: CacheEvent) => void): () => void {
    return this.#cache.on(listener);
  }

  /** Leaves the group and stops watching it. */
  async close(): Promise<void> {
    await Promise.all([this.#cache.close(), this.#node.close()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
