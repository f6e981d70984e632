import { KeeperError } from "../../../src/client/errors.ts";
import { ZERO_STAT } from "../../../src/core/tree/system-znodes.ts";
import type { ErrorName } from "../../../src/protocol/error-code.ts";
import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { nameOf } from "../../../src/protocol/path.ts";
import type { Stat } from "../../../src/protocol/records/data.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import type { CachedNode } from "../../../src/recipes/caches/cached-node.ts";
import type { OwnedZnode } from "../../../src/recipes/shared/deletion.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";

/** The Stat of an empty persistent znode, with zero in every field that is not given. */
export function statWith(fields: Overrides<Stat> = {}): Stat {
  return override<Stat>({ ...ZERO_STAT, dataLength: 0, numChildren: 0 }, fields);
}

/** A znode without data, as the recipes keep it after a read. */
export function znodeAt(path: string, stat: Overrides<Stat> = {}): CachedNode & OwnedZnode {
  return { path, name: nameOf(path), data: null, stat: statWith(stat) };
}

/** A server's rejection of a call. */
export function keeperError(code: ErrorName, path = "/", op = "get"): KeeperError {
  return new KeeperError({ code, codeNumber: ErrorCode[code], path, op, zxid: ZXID_ZERO });
}
