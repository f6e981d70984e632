import {
  type ACL,
  type Client,
  KeeperError,
  op,
  Perms,
  type WriteOp,
  zxidToHex,
} from "../../client/index.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf, nameOf, parentOf } from "../../protocol/path.ts";
import { ZXID_NONE } from "../../protocol/zxid.ts";
import type { Deadline } from "../shared/deadline.ts";
import { failureText } from "../shared/failure-text.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import type { ValueFormat } from "../shared/value-format.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import {
  childrenIfExists,
  ensurePersistent,
  mapCalls,
  readIfExists,
  readStat,
} from "../shared/znode-calls.ts";
import { ItemStore } from "./item-store.ts";
import { ItemValues } from "./item-values.ts";
import { KeyRecords } from "./key-records.ts";
import { kazooQueue } from "./queue-layout.ts";
import type { TakenItem } from "./taken-item.ts";
import { DEAD_LETTER_ID, FAILURE, JOB_ID, jobIdOf, parseFailure, QUEUE_ZNODES } from "./worker-layout.ts";

/** A job that has failed too often, or whose data is invalid. */
export interface DeadLetter<T> {
  /** Identifies it for `retry` and `discard`. */
  readonly id: string;
  /** The job, or undefined if its data is invalid. */
  readonly value: T | undefined;
  /** The job's data as it was stored. */
  readonly data: Uint8Array;
  /** How often a handler was started for it. */
  readonly attempts: number;
  /** The message of the last error, followed by those of its causes, up to 1,000 characters. */
  readonly error: string;
  /** When it became a dead letter, in milliseconds since 1970. */
  readonly failedAtMs: number;
}

/** Keeps a worker queue's dead letters. Each move from or to the queue is one txn, so no job is lost or doubled. */
export class DeadLetters<T> {
  readonly #client: Client;
  readonly #path: string;
  readonly #entries: ItemStore<Uint8Array>;
  readonly #keys: KeyRecords;
  readonly #format: ValueFormat<T>;

  constructor(client: Client, queue: string, format: ValueFormat<T>) {
    this.#client = client;
    this.#path = childOf(queue, QUEUE_ZNODES.dead);
    const values = new ItemValues<Uint8Array>(queue, { client });
    this.#entries = new ItemStore(client, childOf(queue, QUEUE_ZNODES.items), kazooQueue, values);
    this.#keys = new KeyRecords(client, queue);
    this.#format = format;
  }

  /** The dead letter gets the job's ACL. Resolves with false if the item is no longer ours. */
  async add(
    item: TakenItem<unknown>,
    attempts: number,
    error: unknown,
    deadline: Deadline,
  ): Promise<boolean> {
    await ensurePersistent(this.#client, this.#path, deadline);
    const acl = (await copyableAcl(this.#client, item.path, deadline))?.map(withChildren);
    if (acl === undefined) return false;
    // An entry's name is used again if `entries` is deleted, but its czxid is not.
    const path = childOf(this.#path, `${nameOf(item.path)}-${zxidToHex(item.stat.czxid)}`);
    const message = failureText(error);
    const failure = op.create(childOf(path, FAILURE), {
      data: JSON.stringify({ attempts, error: message }),
      acl,
    });
    return item.consumeWith([op.create(path, { data: item.data, acl }), failure], deadline);
  }

  async list(deadline: Deadline): Promise<DeadLetter<T>[]> {
    const listed = await childrenIfExists(this.#client, this.#path, deadline);
    const ids = listed?.filter((id) => DEAD_LETTER_ID.test(id)) ?? [];
    const letters = await mapCalls(ids, (id) => this.#read(id, deadline));
    return letters
      .filter((letter) => letter !== undefined)
      .sort((a, b) => a.failedAtMs - b.failedAtMs || (a.id < b.id ? -1 : 1));
  }

  /** Removes a dead letter, and with `isRetried` appends it to the queue with its ACL. Resolves with false if there is none. */
  async remove(given: string, isRetried: boolean, deadline: Deadline): Promise<boolean> {
    const id = JOB_ID.test(given) ? await this.#latestOf(given, deadline) : given;
    const prefix = DEAD_LETTER_ID.exec(id)?.[1];
    if (prefix === undefined) return false;
    const path = childOf(this.#path, id);
    const stored = await readIfExists(this.#client, path, deadline);
    if (stored === undefined) return false;
    const acl = isRetried ? await copyableAcl(this.#client, path, deadline) : undefined;
    if (isRetried && acl === undefined) return false;
    const failure = stored.stat.numChildren > 0 ? [op.delete(childOf(path, FAILURE))] : [];
    const deletions = [...failure, op.delete(path)];
    return retryWrite(this.#client, deadline, async (mayBeApplied) => {
      for (;;) {
        const creations =
          acl === undefined ? [] : await this.#newJob(id, prefix, { data: stored.data, acl }, deadline);
        const operations = [...deletions, ...creations];
        try {
          await sendWrite(this.#client, deadline, (call) => this.#client.multi(operations, call));
          return true;
        } catch (error) {
          if (isCode(error, "QUOTAEXCEEDED")) throw withParentNamed(error as KeeperError);
          if (!isCode(error, "NONODE")) throw error;
          if ((error as KeeperError).index! < deletions.length) return mayBeApplied;
          await ensurePersistent(this.#client, this.#entries.path, deadline);
        }
      }
    });
  }

  /** Whether the job with this id is a dead letter. */
  async has(jobId: string, deadline: Deadline): Promise<boolean> {
    return (await this.#latestOf(jobId, deadline)) !== "";
  }

  async ofJob(jobId: string, deadline: Deadline): Promise<DeadLetter<T> | undefined> {
    const id = await this.#latestOf(jobId, deadline);
    return id === "" ? undefined : this.#read(id, deadline);
  }

  /** The operations that add a dead letter's job again. In a queue with keys, they pass a key on to the new job. */
  async #newJob(
    letterId: string,
    prefix: string,
    job: { readonly data: Uint8Array | null; readonly acl: readonly ACL[] },
    deadline: Deadline,
  ): Promise<WriteOp[]> {
    const entries = this.#entries;
    if ((await readStat(this.#client, this.#keys.path, deadline)) === null)
      return [op.create(childOf(entries.path, prefix), { ...job, mode: "persistent-sequential" })];
    const { name: id } = await entries.reserve(Number(prefix.slice(-4, -1)), deadline);
    const records = await this.#keys.noteRetry(jobIdOf(letterId), id, deadline);
    return [op.create(childOf(entries.path, id), job), ...records];
  }

  /** Resolves with the id of a job's dead letter, or with "" if it has none. */
  async #latestOf(jobId: string, deadline: Deadline): Promise<string> {
    const listed = (await childrenIfExists(this.#client, this.#path, deadline)) ?? [];
    const ids = listed.filter((id) => id.startsWith(`${jobId}-`));
    return ids.sort((a, b) => a.length - b.length || (a < b ? -1 : 1)).at(-1) ?? "";
  }

  async #read(id: string, deadline: Deadline): Promise<DeadLetter<T> | undefined> {
    const path = childOf(this.#path, id);
    const [failure, stored] = await Promise.all(
      [childOf(path, FAILURE), path].map((at) => readIfExists(this.#client, at, deadline)),
    );
    if (stored === undefined) return undefined;
    const data = stored.data ?? new Uint8Array(0);
    const { attempts, error } = parseFailure(failure?.data);
    const value = await deadline.until(unlessInvalid(() => this.#format.decode(path, data)));
    return { id, value, data, attempts, error, failedAtMs: stored.stat.ctime };
  }
}

/** Resolves with an ACL that can be copied, or with undefined if the znode is gone. */
export async function copyableAcl(
  client: Client,
  path: string,
  deadline: Deadline,
): Promise<readonly ACL[] | undefined> {
  const read = () => client.getAcl(path, deadline.options);
  const acl = (await retryAcrossSessions(client, read, deadline).catch(ignoreCode("NONODE")))?.acl;
  // The server masks password hashes for a client without the admin permission.
  if (!acl?.some(({ id }) => id.scheme === "digest" && id.id?.endsWith(":x"))) return acl;
  const hint = "it keeps its ACL when it moves, and copying that ACL needs the admin permission";
  throw new KeeperError({
    code: "NOAUTH",
    codeNumber: ErrorCode.NOAUTH,
    path,
    op: "getACL",
    zxid: ZXID_NONE,
    hint,
  });
}

/** The znode that a quota has refused does not exist, and a sequential one does not even have its whole name. */
function withParentNamed({ code, codeNumber, path, op, zxid }: KeeperError): KeeperError {
  return new KeeperError({ code, codeNumber, path: parentOf(path!), op, zxid });
}

/** A dead letter has its failure as a child, which those who may write the job must be able to create and delete. */
function withChildren({ perms, id }: ACL): ACL {
  return { perms: (perms & Perms.write) === 0 ? perms : perms | Perms.create | Perms.delete, id };
}

/** One damaged znode must not hide the other jobs. */
export async function unlessInvalid<R>(decode: () => R | Promise<R>): Promise<R | undefined> {
  try {
    return await decode();
  } catch {
    return undefined;
  }
}
