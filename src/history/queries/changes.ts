import { Fifo } from "../../base/fifo.ts";
import { markedCounter } from "../../protocol/counter-marker.ts";
import type { BriefLine, ChangeLine, HistoryLine, RangeLine } from "../../protocol/history.ts";
import { pathAndAncestors } from "../../protocol/path.ts";
import { isRulePath } from "../../protocol/rules.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { FindActor } from "../actor-journal.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import type { HistoricalChange } from "../history-types.ts";
import { isBeyondIndex, keysOfPaths } from "../index/keys.ts";
import type { Held } from "../replay/partial-tree.ts";
import { beforeReach, gapAfter, replayAfter, timeOfZxid } from "../replay/reach.ts";
import { heldFor, Replay } from "../replay/replay.ts";
import { checkDepth } from "./depth-limit.ts";
import { focusOnChanges, startOfNewest } from "./period.ts";
import { notAllowed, type QueryContext, znodeJson } from "./query-context.ts";

/** Lists the changes in a scope, oldest first. It reports a gap in the log and continues at the next snapshot. */
export class ChangeList {
  readonly #context: QueryContext;
  readonly #findActor: FindActor;
  readonly #to: Zxid;
  readonly #held: Held;
  readonly #isBrief: boolean;
  /** The zxid after which the list begins. */
  #start: Zxid | undefined;
  #hasHidden = false;
  #hasRedacted = false;

  constructor(context: QueryContext, findActor: FindActor, to: Zxid, isBrief = false) {
    this.#isBrief = isBrief;
    this.#context = context;
    this.#findActor = findActor;
    this.#to = to;
    this.#held = heldFor(context.scope, false);
  }

  /** The changes after `from`, or only the `last` of them, and then the range that they cover. */
  async *lines(from: Zxid, last: number | undefined): AsyncGenerator<HistoryLine> {
    const { scope, access, archive } = this.#context;
    if (!access.mayRead(scope.path, null, (archive.present + 1) as Zxid)) throw notAllowed();
    yield* last === undefined ? this.#all(from) : this.#newest(from, last);
    if (this.#hasHidden)
      yield { type: "note", text: "Some changes are left out, because an ACL or a rule hides them from you" };
    if (this.#hasRedacted)
      yield { type: "note", text: "Some changes are left out, because their values have been redacted" };
    yield await this.#range();
  }

  /** Counts first and lists in a second pass, so that no data is held in memory. */
  async *#newest(from: Zxid, last: number): AsyncGenerator<HistoryLine> {
    const start = await this.#startOfNewest(from, last);
    const near = (await startOfNewest(this.#context, start, this.#to, last)) ?? start;
    if (near === "all") return yield* this.#all(start);
    // The newest txns fall short if the viewer may not see some of their changes.
    const cut = near > start ? await this.#cut(near, last) : undefined;
    yield* this.#all(cut ?? (await this.#cut(start, last)) ?? start);
  }

  /** The zxid that the `last` changes follow. Undefined if no more than those follow `start`. */
  async #cut(start: Zxid, last: number): Promise<Zxid | undefined> {
    const zxids = new Fifo<Zxid>();
    let dropped: Zxid | undefined;
    for await (const change of this.#changes(start)) {
      if (typeof change !== "string") zxids.push(change.zxid);
      if (zxids.length > last) dropped = zxids.shift();
    }
    // A txn is listed whole, even if that makes the list longer than requested.
    return dropped === undefined ? undefined : (Math.min(dropped, zxids.peek()! - 1) as Zxid);
  }

  /** Goes back through the index until it has passed enough blocks. Nearly every block has a change. */
  async #startOfNewest(from: Zxid, last: number): Promise<Zxid> {
    const { archive, scope } = this.#context;
    if (isBeyondIndex(scope)) return from;
    let blocks = 0;
    for (const log of archive.logs.filter(({ zxid }) => zxid > from && zxid <= this.#to).reverse()) {
      for (const segment of await archive.segmentsOf(log)) {
        if (segment.last <= this.#to)
          blocks += (await archive.index.blocks(segment, keysOfPaths(scope))).length;
      }
      if (blocks > last) return (log.zxid - 1) as Zxid;
    }
    return from;
  }

  async *#all(from: Zxid): AsyncGenerator<HistoryLine> {
    let listed: Zxid | undefined;
    for await (const change of this.#changes(from)) {
      if (typeof change === "string") yield { type: "note", text: change };
      else if (this.#isBrief && change.zxid === listed) yield briefLineOf(change);
      else {
        listed = change.zxid;
        yield await this.#lineOf(change);
      }
    }
  }

  /** Yields the visible changes, and a sentence for each gap. */
  async *#changes(from: Zxid): AsyncGenerator<HistoricalChange | string> {
    const { archive } = this.#context;
    const to = this.#to;
    const held = (await focusOnChanges(this.#context, from, to))?.held ?? this.#held;
    let replay = (await Replay.before(archive, held, from, to)) ?? (await replayAfter(archive, held, -1, to));
    if (replay === undefined) throw await beforeReach(archive, held, to);
    this.#start = Math.max(from, replay.exactFrom) as Zxid;
    while (replay !== undefined) {
      const problem: HistoryUnavailableError | undefined = yield* this.#follow(
        replay,
        Math.max(from, replay.exactFrom) as Zxid,
      );
      if (problem === undefined) return;
      replay = await replayAfter(archive, held, replay.position, to);
      yield `${problem.message}. ${replay ? `The list goes on after ${zxidText(replay.exactFrom)}` : "Later changes are unknown"}`;
    }
  }

  /** Returns the reason why the replay did not reach the end, if any. */
  async *#follow(
    replay: Replay,
    from: Zxid,
  ): AsyncGenerator<HistoricalChange, HistoryUnavailableError | undefined> {
    try {
      await replay.skipTo(Math.min(from, replay.end) as Zxid);
      for await (const changes of replay.changes(this.#context.scope, replay.end))
        yield* await this.#visible(changes);
      return replay.end < this.#to ? gapAfter(replay.end) : undefined;
    } catch (error) {
      if (error instanceof HistoryUnavailableError) return error;
      throw error;
    }
  }

  /** A znode's ACL protects the names of its children, so all ancestors within the scope must be readable too. */
  async #visible(changes: readonly HistoricalChange[]): Promise<HistoricalChange[]> {
    const { access, scope, turns } = this.#context;
    const hidden = new Set<string>();
    for (const { path, zxid, before, after } of changes) {
      const isDenied = [before, after].some((znode) => znode && !access.mayRead(path, znode.acl, zxid));
      // A change also shows the state before it, which a rule that ends in the same txn has hidden.
      if (isDenied || !access.covers(path, zxid - 1)) hidden.add(path);
    }
    const visible: HistoricalChange[] = [];
    for (const change of changes) {
      const { path } = change;
      checkDepth(path, scope.path);
      const isHidden = hidden.size > 0 && pathAndAncestors(path).some((each) => hidden.has(each));
      if (!isHidden && access.mayReadAncestors(change, scope.path)) visible.push(change);
      if (turns.isOver(path.length)) await turns.next();
    }
    // Nobody may read the markers that raise a sequence counter, and few the rules. Neither is an application's data.
    const countOwn = (all: readonly HistoricalChange[]) =>
      all.filter(({ path }) => markedCounter(path) === undefined && !isRulePath(path)).length;
    this.#hasHidden ||= countOwn(visible) < countOwn(changes);
    const shown = visible.filter(
      ({ path, before, after }) => !access.isRedacted(path, before) && !access.isRedacted(path, after),
    );
    this.#hasRedacted ||= shown.length < visible.length;
    return shown;
  }

  async #lineOf({
    zxid,
    timeMs,
    session,
    before,
    after,
    ancestorAcls: _,
    ...what
  }: HistoricalChange): Promise<ChangeLine> {
    return {
      type: "change",
      zxid: zxidText(zxid),
      time: new Date(timeMs).toISOString(),
      ...what,
      session: String(session),
      ...(await this.#findActor(String(session), zxid)),
      before: znodeJson(this.#context, what.path, before),
      after: znodeJson(this.#context, what.path, after),
    };
  }

  async #range(): Promise<RangeLine> {
    const range: RangeLine = { type: "range", from: zxidText(this.#start!), to: zxidText(this.#to) };
    const timeMs = await timeOfZxid(this.#context.archive, this.#start!);
    return timeMs === undefined ? range : { ...range, fromTime: new Date(timeMs).toISOString() };
  }
}

function briefLineOf({ kind, path, before, after }: HistoricalChange): BriefLine {
  const { mode, stat } = (before ?? after)!;
  if (kind !== "delete") return { type: "brief", kind, path, mode };
  return { type: "brief", kind, path, mode, czxid: zxidText(stat.czxid), dataLength: stat.dataLength };
}
