import type { MemberCalls } from "../../admin/http/member-calls.ts";
import type { Author } from "../../admin/insights.ts";
import type { Clock } from "../../base/ports.ts";
import { type ChangeLine, type HistoryLine, lacksAuthor } from "../../protocol/history.ts";

/** Lines are held back for one lookup until there are this many, or they have this much data. */
const BATCH_LINES = 100;
const BATCH_BYTES = 1024 * 1024;
const TIMEOUT_MS = 3_000;
/** A member that hangs would delay every query, so it is left out for this long. */
const RETRY_MS = 30_000;

/** Adds the authors that only other members know, because each member records the clients that it has served. */
export class RemoteAuthors {
  readonly #clock: Clock;
  readonly #retryAtMs = new Map<number, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Passes on the authorised lines of one query, in their order. */
  async *completed(
    lines: AsyncIterable<HistoryLine>,
    calls: Pick<MemberCalls, "others" | "query">,
  ): AsyncGenerator<HistoryLine> {
    const known = new Map<string, Author | undefined>();
    let batch: HistoryLine[] = [];
    let bytes: number = 0;
    const flush = async (): Promise<HistoryLine[]> => {
      const held = batch;
      batch = [];
      bytes = 0;
      const wanted = held.filter(lacksAuthor).filter(({ session }) => !known.has(session));
      const found = wanted.length === 0 ? {} : await this.#lookUp(wanted, calls);
      for (const { session } of wanted) known.set(session, found[session]);
      return held.map((line) => (lacksAuthor(line) ? { ...line, ...known.get(line.session) } : line));
    };
    for await (const line of lines) {
      const isWaiting = batch.push(line) > 1 || (lacksAuthor(line) && !known.has(line.session));
      if (line.type === "change")
        bytes += (line.before?.stat.dataLength ?? 0) + (line.after?.stat.dataLength ?? 0);
      if (!isWaiting || batch.length >= BATCH_LINES || bytes >= BATCH_BYTES) yield* await flush();
    }
    yield* await flush();
  }

  async #lookUp(
    changes: readonly ChangeLine[],
    calls: Pick<MemberCalls, "others" | "query">,
  ): Promise<Record<string, Author>> {
    const zxids = new Map(changes.map(({ session, zxid }) => [session, zxid]));
    const parameters = new URLSearchParams({ writes: [...zxids].map((pair) => pair.join("@")).join(",") });
    const startMs = this.#clock.now().elapsedMs;
    const responses = calls.others().map(async (id) => {
      if (startMs < (this.#retryAtMs.get(id) ?? 0)) return undefined;
      try {
        return JSON.parse(await calls.query(id, "authors", parameters, TIMEOUT_MS)).authors;
      } catch {
        const nowMs = this.#clock.now().elapsedMs;
        if (nowMs - startMs > TIMEOUT_MS / 2) this.#retryAtMs.set(id, nowMs + RETRY_MS);
        return undefined;
      }
    });
    return Object.assign({}, ...(await Promise.all(responses)));
  }
}
