import type { ExportedZnode } from "../export/export-format.ts";
import type { Surroundings } from "../exposure.ts";

/** A write of an import, with an absolute path: a create, or with `version` an overwrite of that version's data. */
export interface ImportWrite extends ExportedZnode {
  readonly version?: number | undefined;
  /** If present, the write only raises the sequence counter of an existing znode to this value. */
  readonly counter?: number | undefined;
}

/** What the target has at the path of a znode. */
export type Existing =
  | "missing"
  | "unreadable"
  | {
      readonly version: number;
      readonly hasSameData: boolean;
      readonly acl: readonly string[];
      readonly dataLength: number;
      readonly isEphemeral?: true | undefined;
      /** Whether it has no data, and has or has had children. */
      readonly isEmptyParent?: true | undefined;
      /** Its sequence counter, if any child has been deleted. */
      readonly usedNumbers?: number | undefined;
      /** The data, for a znode of the quota tree. */
      readonly quotaText?: string | undefined;
    };

export type Presence = "missing" | "unreadable" | "ephemeral" | "persistent";

/** The first write of a trial that the server would reject. */
export interface RejectedWrite {
  readonly index: number;
  readonly code: string;
}

/** How many znodes a target takes at a time, and about how many characters they may have. */
export interface TargetLimits {
  readonly count: number;
  readonly bytes: number;
}

/** The default fits into one HTTP call of the dashboard. */
export function limitsOf({ limits }: ImportTarget): TargetLimits {
  return limits ?? { count: 200, bytes: 512 * 1024 };
}

/** The server side of an import. The shell implements it with its client, the dashboard's pages with HTTP calls. */
export interface ImportTarget {
  readonly limits?: TargetLimits;
  inspect(znodes: readonly ExportedZnode[]): Promise<readonly Existing[]>;
  surroundings(path: string): Promise<Surroundings>;
  /** Like `inspect`, but cheaper, because it reads no data. */
  probe?(znodes: readonly ExportedZnode[]): Promise<readonly Presence[]>;
  /** Has the server check the writes, in order, without applying them. Resolves with null if it accepts all. */
  trial(writes: readonly ImportWrite[]): Promise<RejectedWrite | null>;
  /** Applies writes that do not depend on each other. Resolves with the paths whose counter stays too low. */
  write(writes: readonly ImportWrite[], signal?: AbortSignal): Promise<readonly string[]>;
}
