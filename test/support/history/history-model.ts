import { readdirSync, readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";
import { dataOf } from "../../../src/actions/znode-values.ts";
import type { Rng } from "../../../src/base/ports.ts";
import { formatAcl } from "../../../src/client/index.ts";
import type { HistoryReader } from "../../../src/history/history-reader.ts";
import type { HistoricalZnode } from "../../../src/history/history-types.ts";
import { runQuery } from "../../../src/history/queries/run-query.ts";
import { replayAt } from "../../../src/history/replay/reach.ts";
import { heldFor } from "../../../src/history/replay/replay.ts";
import type { HistoricalZnodeJson, HistoryLine, HistoryQuery } from "../../../src/protocol/history.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn, type LoggedTxn } from "../../../src/protocol/txn.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { logNames } from "../../../src/storage/directory/file-names.ts";
import { ReferenceTree } from "../data/reference-tree.ts";
import { scanLog } from "../data/storage.ts";

const USAGE = "/zookeeper/quota/a/zookeeper_stats";
/** Servers write this znode without a txn, so no model knows it. */
const CONFIG = "/zookeeper/config";

/** A znode in a form that is easy to compare. */
interface Plain {
  readonly content: { data: string | null; acl: string; mode: string; owner: string };
  readonly stat: Record<string, number>;
}
type View = Record<string, Plain>;

/** All lines of a query result, without ACL checks. */
export async function linesOf(reader: HistoryReader, query: HistoryQuery): Promise<HistoryLine[]> {
  const lines: HistoryLine[] = [];
  const options = { reader, findActor: async () => undefined, nowMs: 0, nextTurn: async () => {} };
  for await (const line of runQuery(query, options)) lines.push(line);
  return lines;
}

/** A znode just after the txn `at`. */
export async function znodeAt(
  reader: HistoryReader,
  path: string,
  at: Zxid,
): Promise<HistoricalZnode | undefined> {
  const { tree } = await replayAt(await reader.open(), heldFor({ path, depth: 0 }, true), at, at);
  return tree.znode(path);
}

/** All txns in a directory, read by the recovery scanner. */
export function txnsIn(logDir: string): LoggedTxn[] {
  const records = logNames(readdirSync(logDir)).flatMap(
    ({ name }) => scanLog(readFileSync(`${logDir}/${name}`), 1 << 20).records,
  );
  return records.map(({ bytes }) => decodeTxn(bytes));
}

/** Applies every txn of `randomWrites` from the beginning to the naive tree, and remembers each state. */
export class HistoryModel {
  readonly zxids: number[] = [0];
  readonly #views = new Map<number, View>();
  readonly #changes: { zxid: number; time: number; session: string; path: string; contents: unknown[] }[] =
    [];

  constructor(txns: readonly LoggedTxn[]) {
    const tree = new ReferenceTree();
    let view = viewOf(tree);
    this.#views.set(0, view);
    for (const { header, body } of txns) {
      const { zxid, time, clientId } = header;
      const isApplied = body.type === OpCode.multi && body.txns.every(({ type }) => type !== OpCode.error);
      for (const part of isApplied ? body.txns : [body]) {
        if (tree.apply(header, part) !== 0) continue;
        const before = view;
        view = viewOf(tree);
        for (const path of pathsOf(before, view)) {
          const a = before[path];
          const b = view[path];
          if (a?.stat.version === b?.stat.version && a?.stat.aversion === b?.stat.aversion) continue;
          this.#changes.push({
            zxid,
            time,
            session: String(clientId),
            path,
            contents: [a?.content, b?.content],
          });
        }
      }
      this.zxids.push(zxid);
      this.#views.set(zxid, view);
    }
  }

  /** Compares random queries of every kind. Returns how many undo steps and conflicts it has seen. */
  async expectAnswers(
    reader: HistoryReader,
    rng: Rng,
    rounds: number,
  ): Promise<{ steps: number; conflicts: number }> {
    const paths = ["/", "/", "/a", "/ab", "/a/x", "/ab/ü", "/a/xy/1", "/zookeeper/quota"];
    const seen = { steps: 0, conflicts: 0 };
    await this.expectChanges(reader, "/", -1, 0);
    for (let round = 0; round < rounds; round++) {
      const path = paths[round % paths.length]!;
      const depth = rng.below(3) - 1;
      const [from = 0, to = 0] = [0, 1]
        .map(() => this.zxids[rng.below(this.zxids.length)]!)
        .sort((a, b) => a - b);
      await this.expectState(reader, path, depth, to);
      await this.expectChanges(reader, path, depth, from);
      await this.#expectDiff(reader, path, from, to);
      const lines = await this.#expectUndo(reader, path, from, rng.below(2) === 0 ? to : this.zxids.at(-1)!);
      seen.steps += lines.filter(({ type }) => type === "step").length;
      seen.conflicts += lines.filter(({ type }) => type === "conflict").length;
    }
    return seen;
  }

  async expectState(reader: HistoryReader, path: string, depth: number, at: number): Promise<void> {
    const lines = await linesOf(reader, { queryType: "state", path, depth, at: String(at) });
    const found = lines.flatMap((line) =>
      line.type === "znode" && line.path !== CONFIG ? [[line.path, plainOf(line)]] : [],
    );
    const expected = Object.entries(this.#views.get(at)!).filter(([each]) => isBelow(each, path, depth));
    expect(Object.fromEntries(found), `${path} at ${at}`).toEqual(Object.fromEntries(expected));
  }

  async expectChanges(reader: HistoryReader, top: string, depth: number, from: number): Promise<void> {
    const lines = await linesOf(reader, { queryType: "changes", path: top, depth, from: String(from) });
    const found = lines.flatMap((line) => {
      if (line.type !== "change" || line.path === CONFIG) return [];
      const { zxid, time, session, path } = line;
      return [{ zxid: Number(zxid), time: Date.parse(time), session, path, contents: contentsOf(line) }];
    });
    const expected = this.#changes.filter(({ zxid, path }) => zxid > from && isBelow(path, top, depth));
    // The ephemerals of one session are deleted in no particular order.
    const sorted = (changes: typeof expected) => changes.toSorted((a, b) => a.path.localeCompare(b.path));
    expect(found.map(({ zxid }) => zxid)).toEqual(expected.map(({ zxid }) => zxid));
    expect(sorted(found)).toEqual(sorted(expected));
  }

  async #expectDiff(reader: HistoryReader, path: string, from: number, to: number): Promise<void> {
    const lines = await linesOf(reader, { queryType: "diff", path, from: String(from), to: String(to) });
    const found = lines.flatMap((line) =>
      line.type === "difference" && line.path !== CONFIG ? [[line.path, contentsOf(line)]] : [],
    );
    const a = this.#views.get(from)!;
    const b = this.#views.get(to)!;
    const expected = pathsOf(a, b)
      .filter((each) => isBelow(each, path, -1) && !isDeepStrictEqual(a[each]?.content, b[each]?.content))
      .map((each) => [each, [a[each]?.content, b[each]?.content]]);
    expect(Object.fromEntries(found)).toEqual(Object.fromEntries(expected));
  }

  /** Every step must be valid and overwrite no later change, and every change must be reverted or reported. */
  async #expectUndo(reader: HistoryReader, top: string, from: number, to: number): Promise<HistoryLine[]> {
    const lines = await linesOf(reader, {
      queryType: "undo",
      path: top,
      from: String(from),
      to: String(to),
    });
    const was = this.#views.get(from)!;
    const became = this.#views.get(to)!;
    const tree = structuredClone(this.#views.get(this.zxids.at(-1)!)!);
    for (const line of lines) if (line.type === "step") applyStep(tree, line, became[line.path]);
    const named = lines.flatMap((line) => ("reason" in line ? [line.path] : []));
    for (const path of pathsOf(was, became).filter((each) => isBelow(each, top, -1) && each !== USAGE)) {
      for (const field of named.includes(path) ? [] : (["data", "acl", "mode"] as const)) {
        const old = was[path]?.content[field];
        if (old !== became[path]?.content[field])
          expect(tree[path]?.content[field], `${field} of ${path}`).toBe(old);
      }
    }
    return lines;
  }
}

function applyStep(
  tree: View,
  { op, path, before, after }: HistoryLine & { type: "step" },
  became: Plain | undefined,
): void {
  const now = tree[path];
  expect(before?.stat.version).toBe(now?.stat.version);
  expect(now?.stat.czxid).toBe(became?.stat.czxid);
  if (op !== "setACL") expect(now?.stat.mzxid).toBe(became?.stat.mzxid);
  if (op !== "setData") expect(now?.stat.aversion).toBe(became?.stat.aversion);
  if (op === "delete") {
    expect(Object.keys(tree).filter((each) => each.startsWith(`${path}/`))).toEqual([]);
    delete tree[path];
  } else if (op === "create") {
    expect(tree[path.replace(/\/[^/]*$/, "") || "/"]?.content.owner).toBe("0x0");
    tree[path] = plainOf(after!);
  } else if (op === "setData") now!.content.data = plainOf(after!).content.data;
  else now!.content.acl = plainOf(after!).content.acl;
}

function viewOf(tree: ReferenceTree): View {
  const view: View = {};
  for (const [path, { data, acl, stat }] of Object.entries(tree.view())) {
    const { ephemeralOwner, ...numbers } = stat;
    const { owner } = tree.nodes.get(path)!;
    const mode =
      owner === 0n
        ? "persistent"
        : ephemeralOwner !== "0"
          ? "ephemeral"
          : owner >> 56n === 0xffn
            ? "ttl"
            : "container";
    if (path !== CONFIG)
      view[path] = {
        content: { data, acl: formatAcl(acl), mode, owner: `0x${ephemeralOwner}` },
        stat: numbers,
      };
  }
  const sizes = Object.entries(view).flatMap(([path, { stat }]) =>
    isBelow(path, "/a", -1) ? [stat.dataLength!] : [],
  );
  const usage = view[USAGE];
  if (usage !== undefined) {
    usage.content.data = `count=${sizes.length},bytes=${sizes.reduce((a, b) => a + b, 0)}`;
    usage.stat.dataLength = usage.content.data.length;
  }
  return view;
}

function plainOf(znode: HistoricalZnodeJson): Plain {
  const { ephemeralOwner: owner, ...stat } = znode.stat;
  const bytes = dataOf({ path: "/", ...znode });
  const numbers = Object.entries(stat).map(([name, value]) => [
    name,
    name.endsWith("time") ? Date.parse(String(value)) : Number(value),
  ]);
  return {
    content: {
      data: bytes && Buffer.from(bytes).toString("latin1"),
      acl: znode.acl.join(","),
      mode: znode.mode,
      owner,
    },
    stat: Object.fromEntries(numbers),
  };
}

function contentsOf({
  before,
  after,
}: {
  before: HistoricalZnodeJson | null;
  after: HistoricalZnodeJson | null;
}): unknown[] {
  return [before, after].map((znode) => (znode === null ? undefined : plainOf(znode).content));
}

function pathsOf(a: View, b: View): string[] {
  return Object.keys({ ...a, ...b });
}

function isBelow(path: string, top: string, depth: number): boolean {
  const names = path.split("/").filter(Boolean);
  const start = top.split("/").filter(Boolean);
  return start.every((name, at) => names[at] === name) && (depth < 0 || names.length <= start.length + depth);
}
