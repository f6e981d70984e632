import { createHash } from "node:crypto";
import { type GetResult, type KeeperError, op } from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { Deadline } from "../shared/deadline.ts";
import { isSession, outcomeOf } from "../shared/retry.ts";
import { parseStored } from "../shared/stored-json.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { ensurePersistent, readIfExists } from "../shared/znode-calls.ts";
import { hexGuid, textOf } from "../shared/znode-path.ts";
import {
  ASSIGNMENT,
  type Assignment,
  NO_ASSIGNMENT,
  type WorkerContext,
  type WorkerStatus,
} from "./layout.ts";

/** What a membership needs from its worker. */
export interface MembershipHost {
  /** The worker's partitions, sorted, as JSON. */
  readonly list: string;
  status(): Omit<WorkerStatus, "answered">;
  onAssignment(after: Assignment, before: Assignment): void;
}

/** A worker's two znodes, from its join until either is gone. Their names are never used again. */
export class Membership {
  readonly id: string = hexGuid();
  readonly #context: WorkerContext;
  readonly #host: MembershipHost;
  readonly #listPath: string;
  readonly #statusPath: string;
  readonly #assignmentPath: string;
  readonly #wakeup = new Wakeup();
  /** The result of the last read of each znode. */
  readonly #known = new Map<string, GetResult>();
  #assignment = NO_ASSIGNMENT;
  /** The read that the assignment came from. */
  #applied: GetResult | undefined;
  #mayExist = false;

  constructor(context: WorkerContext, host: MembershipHost) {
    this.#context = context;
    this.#host = host;
    this.#listPath = childOf(
      context.paths.workers,
      createHash("sha256").update(host.list).digest("hex").slice(0, 32),
    );
    this.#statusPath = childOf(this.#listPath, this.id);
    this.#assignmentPath = childOf(context.paths.assignments, this.id);
  }

  /** May be called again after any error. */
  async join(deadline: Deadline): Promise<void> {
    const { client, paths } = this.#context;
    const own = [
      op.create(this.#assignmentPath, { mode: "ephemeral", data: JSON.stringify(NO_ASSIGNMENT) }),
      op.create(this.#statusPath, { mode: "ephemeral", data: this.#status() }),
    ];
    // The servers keep a container that has never had a child, so the list is created in the same txn as the status.
    const list = op.create(this.#listPath, { mode: "container", data: this.#host.list });
    for (let createsList = false; ; createsList = !createsList) {
      try {
        await client.multi(createsList ? [list, ...own] : own, deadline.options);
        this.#mayExist = true;
        return;
      } catch (error) {
        if (!isCode(error, "NONODE", "NODEEXISTS")) {
          this.#mayExist ||= outcomeOf(error) === "unknown";
          throw error;
        }
        if ((error as KeeperError).code === "NONODE")
          for (const path of [paths.workers, paths.assignments, paths.owners])
            await ensurePersistent(client, path, deadline);
        else if (!createsList) {
          // An attempt whose reply was lost has created them.
          this.#mayExist = true;
          return;
        }
      }
    }
  }

  /** Passes on each assignment and keeps the status current. Resolves when the membership is lost. */
  async follow(deadline: Deadline): Promise<void> {
    const { client, lifecycle } = this.#context;
    const stopWatching = this.#wakeup.notifyOnEnd(client);
    // The partitions belong to others by now, and must not be locked again in the next session.
    const stopListening = client.on("state", (state) => state === "expired" && this.#assign(NO_ASSIGNMENT));
    try {
      while (await lifecycle.retry(() => this.#refresh(deadline), deadline))
        await this.#wakeup.wait(deadline);
    } finally {
      stopWatching();
      stopListening();
      this.#assign(NO_ASSIGNMENT);
    }
  }

  statusChanged(): void {
    this.#wakeup.notify();
  }

  /** Deletes the znodes, however long that takes. The servers delete a list that has no workers. */
  async leave(): Promise<void> {
    if (!this.#mayExist) return;
    const { client, lifecycle } = this.#context;
    const deadline = new Deadline(`removing ${this.#statusPath}`);
    const remove = (path: string) => client.delete(path, deadline.options).catch(ignoreCode("NONODE"));
    await Promise.all(
      [this.#statusPath, this.#assignmentPath].map((path) => lifecycle.retry(() => remove(path), deadline)),
    );
  }

  async #refresh(deadline: Deadline): Promise<boolean> {
    const { client } = this.#context;
    const read = (path: string) => this.#read(path, deadline);
    const [stored, status] = await Promise.all([read(this.#assignmentPath), read(this.#statusPath)]);
    // Each failure of a handler refreshes the status, and must not cost a visit to all partitions.
    const isNew = stored === undefined || stored !== this.#applied;
    const assignment = isNew ? parseStored(ASSIGNMENT, stored?.data) : this.#assignment;
    if (assignment === undefined || status === undefined || !isSession(client, status.stat.ephemeralOwner))
      return false;
    deadline.check();
    if (isNew) this.#assign(assignment);
    this.#applied = stored;
    if (textOf(status.data) !== this.#status())
      await client.set(this.#statusPath, this.#status(), deadline.options).catch(ignoreCode("NONODE"));
    return true;
  }

  async #read(path: string, deadline: Deadline): Promise<GetResult | undefined> {
    if (this.#wakeup.isUnchanged(path) && this.#known.has(path)) return this.#known.get(path);
    this.#known.delete(path);
    const found = await readIfExists(this.#context.client, path, deadline, this.#wakeup);
    if (found !== undefined) this.#known.set(path, found);
    return found;
  }

  #assign(assignment: Assignment): void {
    const before = this.#assignment;
    this.#assignment = assignment;
    this.#host.onAssignment(assignment, before);
  }

  #status(): string {
    return JSON.stringify({ ...this.#host.status(), answered: this.#assignment.probe });
  }
}
