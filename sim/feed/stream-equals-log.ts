import { Database } from "../../src/core/tree/database.ts";
import { NO_CHANGE_SINK, NO_NODE } from "../../src/core/tree/tree-types.ts";
import type { ChangeEvent } from "../../src/protocol/feed.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { childOf, isSystemPath } from "../../src/protocol/path.ts";
import { decodeTxn, type LoggedTxn, type TxnBody } from "../../src/protocol/txn.ts";

/** Everything that one reader has received. */
export interface ReadStream {
  readonly path: string;
  readonly isRecursive: boolean;
  readonly events: readonly ChangeEvent[];
}

type Seen = Pick<ChangeEvent, "kind" | "path" | "zxid" | "time" | "data" | "stat" | "more">;

const KINDS: Readonly<Record<number, ChangeEvent["kind"]>> = {
  [OpCode.create]: "created",
  [OpCode.create2]: "created",
  [OpCode.createContainer]: "created",
  [OpCode.createTTL]: "created",
  [OpCode.delete]: "deleted",
  [OpCode.deleteContainer]: "deleted",
  [OpCode.setData]: "dataChanged",
  [OpCode.reconfig]: "dataChanged",
  [OpCode.setACL]: "aclChanged",
};

/**
 * Compares the stream of a reader that began at zxid 0 with the committed txns, and returns the first difference. Each
 * change must come exactly once and in order, and each state must be the tree at its zxid. No code of the feed is used.
 */
export function differenceFromLog(stream: ReadStream, log: readonly Uint8Array[]): string | undefined {
  const model = new Model(stream, log);
  let state: string[] = [];
  for (const [index, event] of stream.events.entries()) {
    if (event.kind === "reset") state = [];
    else if (event.kind === "znode") state.push(...stateLine(event));
    else {
      const isState = event.kind === "ready";
      const got = isState ? state.sort().join("\n") : changeLine(event);
      const wanted = isState ? model.stateAt(event.zxid) : model.nextChange();
      if (got !== wanted) return `event ${index} is ${got}, but the log has ${wanted ?? "no more"}`;
    }
  }
  const missing = model.nextChange();
  return missing && `the stream ends before ${missing}`;
}

/** Applies the log from its beginning, one operation at a time. */
class Model {
  readonly #tree = new Database({ hasDigest: false, hasExtendedTypes: true, emulate353TTLNodes: false }).tree;
  readonly #stream: ReadStream;
  readonly #txns: LoggedTxn[];
  #due: string[] = [];
  #zxid = 0;

  constructor(stream: ReadStream, log: readonly Uint8Array[]) {
    this.#stream = stream;
    this.#txns = log.map((bytes) => decodeTxn(bytes)).reverse();
  }

  nextChange(): string | undefined {
    while (this.#due.length === 0 && this.#txns.length > 0) this.#applyNext();
    return this.#due.shift();
  }

  stateAt(zxid: number): string {
    if (zxid < this.#zxid) return "gone past that zxid";
    while (this.#txns.length > 0 && this.#txns.at(-1)!.header.zxid <= zxid) this.#applyNext();
    this.#due = [];
    return this.#subtree(this.#stream.path).sort().join("\n");
  }

  #subtree(path: string): string[] {
    const node = this.#tree.lookup(path);
    if (node === NO_NODE) return [];
    const names = this.#stream.isRecursive ? this.#tree.childNames(node) : [];
    return [...stateLine(this.#znode(path)), ...names.flatMap((name) => this.#subtree(childOf(path, name)))];
  }

  #applyNext(): void {
    const txn = this.#txns.pop()!;
    const { zxid, time } = txn.header;
    const { path: top, isRecursive } = this.#stream;
    const changes = this.#operationsOf(txn)
      .flatMap((operation) => {
        const { path } = this.#tree.apply(txn.header, operation, NO_CHANGE_SINK);
        const kind = KINDS[operation.type];
        return kind === undefined ? [] : [{ kind, zxid, time, ...this.#znode(path!) }];
      })
      .filter(({ path }) => path === top || (isRecursive && path.startsWith(childOf(top, ""))));
    this.#zxid = zxid;
    this.#due = changes.map((change, at) => changeLine({ ...change, more: at < changes.length - 1 }));
  }

  #operationsOf({ header, body }: LoggedTxn): readonly TxnBody[] {
    if (body.type === OpCode.multi)
      return body.txns.some(({ type }) => type === OpCode.error) ? [] : body.txns;
    if (body.type !== OpCode.closeSession) return [body];
    return [...this.#tree.ephemeralsOf(header.clientId)]
      .sort()
      .map((path) => ({ type: OpCode.delete, path }));
  }

  #znode(path: string): Pick<Seen, "path" | "data" | "stat"> {
    const node = this.#tree.lookup(path);
    if (node === NO_NODE) return { path, data: null, stat: null };
    const data = this.#tree.data(node);
    return { path, data: data && Uint8Array.from(data), stat: this.#tree.stat(node) };
  }
}

function znodeText({ path, data, stat }: Pick<Seen, "path" | "data" | "stat">): string {
  return `${path} [${data?.join()}] ${Object.entries(stat ?? {})
    .sort()
    .join(" ")}`;
}

/** A server changes the znodes below /zookeeper without txns, so their state cannot be derived from the log. */
function stateLine(znode: Pick<Seen, "path" | "data" | "stat">): string[] {
  return znode.path !== "/" && isSystemPath(znode.path) ? [] : [znodeText(znode)];
}

function changeLine(change: Seen): string {
  return `0x${change.zxid.toString(16)} at ${change.time}: ${change.kind} ${znodeText(change)} more=${change.more}`;
}
