// The paths at which clients read which operations this server offers. They are served without being in the tree. As
// znodes they would be replicated, and an Apache member would announce operations that it does not have.

import { Buffer } from "node:buffer";
import { BULK_READS, BULK_WRITES, encodeOffer, OFFER_PATH_PREFIX } from "../../../protocol/bulk-discovery.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { INSPECTIONS } from "../../../protocol/inspection.ts";
import { Stat } from "../../../protocol/records/data.ts";
import { RULES_REPORT_PATH, WRITERS_REPORT_PATH } from "../../../protocol/rules.ts";
import type { ReadContext } from "../operation.ts";
import { BULK_REPLY_BYTES_MAX, KEEPER_DIALECT } from "./dialect.ts";
import { inspectionAt } from "./inspection.ts";

/** Keeper's feature flags, by their bit numbers. */
const Flag = {
  filteredList: 0,
  multiRead: 1,
  checkNotExists: 2,
  createIfNotExists: 3,
  removeRecursive: 4,
  multiWatches: 5,
  checkStat: 6,
  persistentWatches: 7,
  createWithStats: 8,
  tryRemove: 9,
  listWithData: 10,
  listRecursive: 11,
  createTtl: 12,
  createContainer: 13,
  maxRequestSize: 14,
} as const;

/** The checks are here too, because they can be part of a multi. */
const NEED_LEADER: readonly number[] = [
  Flag.checkNotExists,
  Flag.createIfNotExists,
  Flag.removeRecursive,
  Flag.checkStat,
  Flag.tryRemove,
];

/** Filtered lists and multiRead. Clients read this only if they do not know the flags. */
const API_VERSION = 2;
const REPLY_BYTES_MIN = 1024;
const EMPTY_STAT = new Uint8Array(Stat.bytesMin);
const DATA_LENGTH_AT = 52;

/** Serves a getData of one of Keeper's discovery paths. Returns false, and writes nothing, for any other path. */
export function serveKeeperDiscovery(context: ReadContext, path: string): boolean {
  const text = (value: number): Uint8Array => new TextEncoder().encode(String(value));
  switch (path) {
    case "/keeper/feature_flags":
      context.dialect = KEEPER_DIALECT;
      return writeReply(context, featureFlags(context));
    case "/keeper/api_version":
      context.dialect = KEEPER_DIALECT;
      return writeReply(context, text(API_VERSION));
    case "/keeper/max_request_size":
      return writeReply(context, text(context.options.frameBytesMax));
    default:
      return false;
  }
}

/**
 * Serves the getData with which our own client queries the operations. Returns false, and writes nothing, for any
 * other path.
 */
export function serveOffer(context: ReadContext, path: string): boolean {
  if (!path.startsWith(OFFER_PATH_PREFIX)) return false;
  const accepted = Number(path.slice(OFFER_PATH_PREFIX.length));
  if (!Number.isInteger(accepted) || accepted < REPLY_BYTES_MIN) return false;
  context.dialect = { kind: context.dialect.kind, replyBytesMax: Math.min(accepted, BULK_REPLY_BYTES_MAX) };
  return writeReply(
    context,
    encodeOffer(context.offersBulkWrites ? [...BULK_READS, ...BULK_WRITES] : BULK_READS),
  );
}

/** Serves the getData of an inspection, or of a report on the rules. Any other path gives NONODE. */
export function serveReport(context: ReadContext, path: string): ErrorCode {
  const inspection = inspectionAt(context, path);
  if (inspection !== undefined) {
    writeReply(context, Buffer.from(JSON.stringify(inspection)));
    return ErrorCode.OK;
  }
  if (path !== RULES_REPORT_PATH && path !== WRITERS_REPORT_PATH) return ErrorCode.NONODE;
  if (!context.access.managesRules) return ErrorCode.NOAUTH;
  writeReply(context, context.report(path === RULES_REPORT_PATH ? "rules" : "writers"));
  return ErrorCode.OK;
}

/** Serves the inspections that are cheap enough for a multiRead. Returns false, and writes nothing, otherwise. */
export function serveZnodeInspection(context: ReadContext, path: string): boolean {
  const isCheap = path.endsWith(INSPECTIONS.summary) || path.endsWith(INSPECTIONS.znode);
  return isCheap && serveReport(context, path) === ErrorCode.OK;
}

function featureFlags({ offersBulkWrites, options }: ReadContext): Uint8Array {
  const bits = new Uint8Array(2);
  for (const flag of Object.values(Flag)) {
    if (NEED_LEADER.includes(flag) && !offersBulkWrites) continue;
    if (flag === Flag.createTtl && !options.hasExtendedTypes) continue;
    bits[flag >> 3]! |= 0x80 >> (flag & 7);
  }
  return bits;
}

/** Writes the reply of a getData that has no znode behind it. */
export function writeReply({ body }: ReadContext, data: Uint8Array): true {
  body.writeBuffer(data);
  const statAt = body.length;
  body.writeRaw(EMPTY_STAT);
  body.setInt(statAt + DATA_LENGTH_AT, data.length);
  return true;
}
