import type { Database } from "../../core/tree/database.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/** Replaces all data of a running server. */
export interface Restorer {
  /** Why a restore is not possible now, or undefined if it is. */
  blocker(): string | undefined;
  /** Makes `database` the server's data. Resolves with the zxid of the restore when that is durable and served. */
  restore(database: Database): Promise<Zxid>;
}
