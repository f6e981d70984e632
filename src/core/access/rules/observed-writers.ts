import { Buffer } from "node:buffer";
import { OpCode } from "../../../protocol/opcode.ts";
import type { SubtreeWriters } from "../../../protocol/rules.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import type { AuthId } from "../../auth/auth-scheme.ts";
import { isInSubtree } from "../../tree/subtree-counter.ts";

const SUBTREES_MAX = 1000;
const WRITERS_MAX = 20;
const CHARS_MAX = 255;
const NAMED_SCHEMES = ["x509", "sasl", "digest", "ip"];

/** What a connection has been recorded for. */
export interface RecordedWrites {
  readonly ids: readonly AuthId[];
  readonly subtrees: Set<string>;
  latest: string;
}

interface Writer {
  readonly ids: readonly AuthId[];
  recordedWrites: RecordedWrites | undefined;
}

/**
 * Records who writes in each top-level subtree, for `menagerie rule suggest`. It does not sample, because a rule that
 * leaves out a rare writer would break it. Most writes cost one comparison with the connection's previous subtree.
 */
export class ObservedWriters {
  readonly #bySubtree = new Map<string, Set<string> | null>();

  /** A txn of a client of this server has been applied. */
  add(writer: Writer, body: TxnBody): void {
    if (body.type === OpCode.multi) {
      for (const part of body.txns) this.add(writer, part);
      return;
    }
    const { path } = body as { readonly path?: string | null };
    if (typeof path !== "string" || body.type === OpCode.check) return;
    let recorded = writer.recordedWrites;
    if (recorded?.ids === writer.ids && isInSubtree(path, recorded.latest)) return;
    const slash = path.indexOf("/", 1);
    const subtree = slash < 0 ? path : path.slice(0, slash);
    if (subtree === "/" || subtree.length > CHARS_MAX) return;
    if (recorded?.ids !== writer.ids)
      recorded = writer.recordedWrites = { ids: writer.ids, subtrees: new Set(), latest: subtree };
    recorded.latest = subtree;
    if (recorded.subtrees.has(subtree)) return;
    // The copy keeps a slice from holding the whole path in memory.
    const copy = Buffer.from(subtree).toString();
    if (recorded.subtrees.size >= WRITERS_MAX) recorded.subtrees.clear();
    recorded.subtrees.add(copy);
    this.#record(copy, writer.ids);
  }

  #record(subtree: string, ids: readonly AuthId[]): void {
    if (!this.#bySubtree.has(subtree) && this.#bySubtree.size < SUBTREES_MAX)
      this.#bySubtree.set(subtree, new Set());
    const writers = this.#bySubtree.get(subtree);
    if (writers === undefined || writers === null) return;
    const [id] = NAMED_SCHEMES.flatMap((name) => ids.find(({ scheme }) => scheme === name) ?? []);
    if (id !== undefined) writers.add(`${id.scheme}:${id.id.replace(/^([\da-f:]+)%.*/, "$1")}`);
    if (id === undefined || id.id.length > CHARS_MAX || writers.size > WRITERS_MAX)
      this.#bySubtree.set(subtree, null);
  }

  list(): SubtreeWriters[] {
    return [...this.#bySubtree].map(([subtree, writers]) => ({ subtree, writers: writers && [...writers] }));
  }
}
