import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import type { Client, GetResult } from "../../client/index.ts";
import {
  type BatchInspection,
  INSPECTIONS,
  inspectionIn,
  type ZnodeSummary,
} from "../../protocol/inspection.ts";
import { childOf } from "../../protocol/path.ts";
import { groupsOf, pathBytes } from "../batch-limits.ts";
import { inspect } from "../inspect.ts";

/** The most that an operation adds to its path in a multiRead. */
const OPERATION_BYTES = 16;

export interface SummarySource extends Pick<Client, "getMany">, Partial<Pick<Client, "chroot">> {
  get(path: string): Promise<GetResult>;
}

/** Reads the ACLs, sizes and modes of many znodes in few requests, where the server can. */
export class SummaryReader {
  readonly #source: SummarySource;
  #limits: Promise<BatchInspection | undefined> | undefined;

  constructor(source: SummarySource) {
    this.#source = source;
  }

  /** Starts to ask the server for its limits. `path` is any path that no rule hides from the caller. */
  prefetch(path: string): void {
    // After a failure, the first read asks again.
    this.#limitsAt(path).catch(() => (this.#limits = undefined));
  }

  #limitsAt(path: string): Promise<BatchInspection | undefined> {
    return (this.#limits ??= inspect(this.#source, "batch", path));
  }

  /**
   * Reads the summaries of at most {@link IN_FLIGHT_MAX} znodes. A result is null if the znode does not exist. It is
   * undefined if the server has not described the znode, which the caller must then read with ordinary requests. That
   * can begin at any time, because the session may move to a server of another kind.
   */
  async read(paths: readonly string[]): Promise<(ZnodeSummary | null | undefined)[]> {
    if (paths.length < 2 || (await this.#limitsAt(paths[0]!)) === undefined)
      return paths.map(() => undefined);
    const replies = await this.getMany(paths.map((path) => childOf(path, INSPECTIONS.summary)));
    return replies.map((reply) => (reply.isOk ? inspectionIn<"summary">(reply) : undefined));
  }

  /** Like the client's `getMany`, in requests that the server accepts, if it has reported its limit. */
  async getMany(paths: readonly string[]): ReturnType<Client["getMany"]> {
    const [source, limits] = [this.#source, await this.#limits];
    if (limits === undefined) return source.getMany(paths);
    const bytesOf = (path: string): number => OPERATION_BYTES + pathBytes(source, path);
    const groups = groupsOf(paths, limits, IN_FLIGHT_MAX, bytesOf);
    return (await inParallel(groups, (group) => source.getMany(group), IN_FLIGHT_MAX)).flat();
  }
}
