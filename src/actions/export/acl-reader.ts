import { batches } from "../../base/batches.ts";
import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import type { AclResult, GetOp, ReadResult } from "../../client/index.ts";
import type { ZnodeSummary } from "../../protocol/inspection.ts";
import { absence } from "../walk/paced-walk.ts";
import { SummaryReader, type SummarySource } from "../walk/summary-reader.ts";
import { aclToEntries } from "../znode-values.ts";
import type { Lifetime } from "./export-format.ts";
import { type LifetimeReader, type LifetimeSource, lifetimeIn, lifetimeReader } from "./lifetimes.ts";

const STEP = { count: IN_FLIGHT_MAX, bytes: Number.POSITIVE_INFINITY, bytesOf: () => 0 };
/** How many groups of summaries are read at a time. With their largest ACLs, they have about 8 MiB. */
const STEPS_MAX = 4;

export interface AclSource extends LifetimeSource, SummarySource {
  getAcl(path: string): Promise<AclResult>;
}

/** What an export knows of a znode before it reads the data. */
export interface Described extends Pick<ZnodeSummary, "acl" | "stat"> {
  readonly path: string;
  readonly isEphemeral: boolean;
  /** Undefined if it has not been read with the ACL. */
  readonly lifetime?: Lifetime;
}

/** Reads the ACLs of an export in bulk, and otherwise with a request for each, as on Apache's servers. */
export class AclReader {
  readonly #source: AclSource;
  readonly #summaries: SummaryReader | undefined;
  readonly #lifetimes: Promise<LifetimeReader>;

  constructor(source: AclSource, root: string) {
    this.#source = source;
    this.#summaries = source.lifetimeOf === undefined ? new SummaryReader(source) : undefined;
    this.#summaries?.prefetch(root);
    this.#lifetimes = lifetimeReader(source, root);
    // If the connection breaks, the walk reports that.
    this.#lifetimes.catch(() => {});
  }

  /** A result is undefined if the znode is gone, or the error that denies its ACL. */
  async read(paths: readonly string[], signal?: AbortSignal): Promise<(Described | Error | undefined)[]> {
    const summarize = async (step: readonly string[]) => {
      signal?.throwIfAborted();
      return (await this.#summaries?.read(step)) ?? step.map(() => undefined);
    };
    const summaries = (await inParallel(batches(paths, STEP), summarize, STEPS_MAX)).flat();
    const results: (Described | Error | undefined)[] = summaries.map((summary, at) =>
      summary ? describedBy(paths[at]!, summary) : undefined,
    );
    const readAlone = async (at: number): Promise<void> => {
      signal?.throwIfAborted();
      results[at] = await this.#readAlone(paths[at]!);
    };
    const undescribed = summaries.keys().filter((at) => summaries[at] === undefined);
    await inParallel(undescribed, readAlone, IN_FLIGHT_MAX);
    return results;
  }

  /** Reads the data of znodes whose ACLs have been read, and the lifetimes that they lack. */
  async readValues(znodes: readonly Described[]): Promise<[Lifetime[], ReadResult<GetOp>[]]> {
    const paths = znodes.map(({ path }) => path);
    const lacking = znodes.flatMap(({ path, lifetime }) => (lifetime === undefined ? path : []));
    const readLifetimes = await this.#lifetimes;
    // The lifetimes are requested first, so that the Stat of the data shows whether they belong to the same znode.
    const [lifetimes, values] = await Promise.all([
      lacking.length === 0 ? [] : readLifetimes(lacking),
      (this.#summaries ?? this.#source).getMany(paths),
    ]);
    const read = lifetimes.values();
    return [znodes.map(({ lifetime }) => lifetime ?? read.next().value!), values];
  }

  async #readAlone(path: string): Promise<Described | Error | undefined> {
    try {
      const { acl, stat } = await this.#source.getAcl(path);
      return { path, acl: aclToEntries(acl), stat, isEphemeral: !stat.ephemeralOwner.isZero() };
    } catch (error) {
      return absence(error) === "NOAUTH" ? (error as Error) : undefined;
    }
  }
}

function describedBy(path: string, summary: ZnodeSummary): Described {
  const { acl, stat, mode } = summary;
  return { path, acl, stat, isEphemeral: mode === "ephemeral", lifetime: lifetimeIn(summary) };
}
