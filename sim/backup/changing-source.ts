import { BackupRejectedError } from "../../src/backup/backup-rejected-error.ts";
import { checkpointOf } from "../../src/backup/checkpoint.ts";
import { emptyDatabase, encodeSnapshot } from "../../src/backup/snapshot-stream.ts";
import type { Source } from "../../src/backup/source.ts";
import type { Rng } from "../../src/base/ports.ts";
import type { Database } from "../../src/core/tree/database.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { encodeTxn, type TxnBody } from "../../src/protocol/txn.ts";
import { epochOf, makeZxid, nextZxid, type Zxid } from "../../src/protocol/zxid.ts";

const ACL = [{ perms: 31, id: { scheme: "world", id: "anyone" } }];

/** One txn, and the data of each znode after it according to a model that shares no code with the tree. */
export interface HistoricalTxn {
  readonly zxid: Zxid;
  readonly timeMs: number;
  readonly bytes: Uint8Array;
  readonly model: Readonly<Record<string, string>>;
}

/** The znodes of a database in the form of {@link HistoricalTxn.model}. */
export function modelOf({ tree }: Database): Record<string, string> {
  const paths = tree
    .childNames(tree.lookup("/"))
    .filter((name) => name !== "zookeeper")
    .map((name) => `/${name}`);
  return Object.fromEntries(
    paths.map((path) => [path, Buffer.from(tree.data(tree.lookup(path))!).toString()]),
  );
}

/** A backup source whose data and epochs change as the seed determines. It records every state. */
export class ChangingSource implements Source {
  readonly name = "the source";
  readonly written: HistoricalTxn[] = [];
  /** The log has lost the txns up to this one. */
  purgedZxid = 0;
  /** Whether the connection breaks in the middle of a response. */
  isBreaking = false;
  readonly #database = emptyDatabase();
  readonly #rng: Rng;
  #timeMs: number;

  constructor(rng: Rng) {
    this.#rng = rng;
    this.#timeMs = 1_700_000_000_000 + rng.uint32();
  }

  /** Commits `count` random txns, one a second. The first znode is never deleted. */
  write(count: number, rng = this.#rng): this {
    for (let done = 0; done < count; done++) {
      const last = this.#database.lastProcessedZxid;
      const zxid = last > 0 && rng.below(20) === 0 ? makeZxid(epochOf(last) + 1, 1) : nextZxid(last);
      this.#commit(zxid, last === 0 ? "/first" : `/n${rng.below(8)}`, rng);
    }
    return this;
  }

  /** Creates a new top-level znode in the current epoch. */
  create(path: string): this {
    this.#commit(nextZxid(this.#database.lastProcessedZxid), path, this.#rng);
    return this;
  }

  #commit(zxid: Zxid, path: string, rng: Rng): void {
    const model = { ...this.written.at(-1)?.model };
    const body = change(model, path, rng);
    this.#timeMs += 1000;
    const header = { clientId: Int64.ZERO, cxid: 0, zxid, time: this.#timeMs, type: body.type };
    const bytes = encodeTxn({ header, body, digest: undefined });
    this.#database.replay(bytes);
    this.written.push({ zxid, timeMs: this.#timeMs, bytes, model });
  }

  async checkpoint() {
    return checkpointOf(this.#database, this.#timeMs);
  }

  async snapshot() {
    return { checkpoint: await this.checkpoint(), chunks: this.#send(encodeSnapshot(this.#database)) };
  }

  async *txns(after: Zxid, through: Zxid) {
    if (after < this.purgedZxid) throw new BackupRejectedError("log-gone", "it was purged");
    yield* this.#send(
      this.written.filter(({ zxid }) => zxid > after && zxid <= through).map(({ bytes }) => bytes),
    );
  }

  async *#send(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) {
    for await (const chunk of chunks) {
      yield chunk;
      if (this.isBreaking) throw new BackupRejectedError("unreachable", "the connection broke");
    }
  }
}

function change(model: Record<string, string>, path: string, rng: Rng): TxnBody {
  const exists = path in model;
  if (exists && rng.below(3) === 0) {
    delete model[path];
    return { type: OpCode.delete, path };
  }
  model[path] = `value ${rng.uint32()}`;
  const data = Buffer.from(model[path]);
  if (exists) return { type: OpCode.setData, path, data, version: 1 };
  return { type: OpCode.create, path, data, acl: ACL, ephemeral: false, parentCVersion: -1 };
}
