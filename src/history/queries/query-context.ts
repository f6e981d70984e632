import { Buffer, isUtf8 } from "node:buffer";
import { StringDecoder } from "node:string_decoder";
import { aclToText, maskAcl } from "../../core/auth/acl.ts";
import { type HistoricalZnodeJson, HistoryError } from "../../protocol/history.ts";
import { zxidText } from "../../protocol/zxid.ts";
import type { HistoricalZnode, Scope } from "../history-types.ts";
import type { Archive } from "../replay/archive.ts";
import type { Focus } from "./focus.ts";
import type { HistoricalAccess } from "./historical-access.ts";
import type { QueryTurns } from "./query-turns.ts";

/** What is needed to run one query. */
export interface QueryContext {
  readonly archive: Archive;
  readonly scope: Scope;
  /** Present if only some znodes of the scope matter. */
  readonly focus?: Focus | undefined;
  /** A period with more changed paths than this gets no focus. */
  readonly changedPathsMax: number;
  readonly access: HistoricalAccess;
  readonly dataBytesMax: number | undefined;
  readonly turns: QueryTurns;
}

/** The error for a viewer who may not read the queried znode. */
export function notAllowed(): HistoryError {
  return new HistoryError(
    "NOAUTH",
    "Insufficient permission: the ACL of the znode must let you read it, both then and now. For a deleted znode, so must that of its nearest existing ancestor. Log in as a user whom they name",
  );
}

/** The error for a query that needs a redacted value. */
export function redactedError(path: string): HistoryError {
  return new HistoryError("NOAUTH", `The value that ${path} had then has been redacted`);
}

/** A znode as the viewer may see it, without the fields of its Stat that are about children. */
export function znodeJson(
  { access, dataBytesMax }: QueryContext,
  path: string,
  znode: HistoricalZnode | undefined,
): HistoricalZnodeJson | null {
  if (znode === undefined) return null;
  // Callers leave such znodes out. This check also covers a redaction that arrives while the query runs.
  if (access.isRedacted(path, znode)) throw redactedError(path);
  const { data, acl, stat, ...kind } = znode;
  return {
    ...(data === null ? { data } : cutData(data, dataBytesMax)),
    acl: (access.mayAdminister(path, acl) ? acl : maskAcl(acl)).map((entry) => aclToText([entry])),
    ...kind,
    stat: {
      czxid: zxidText(stat.czxid),
      ctime: new Date(stat.ctime).toISOString(),
      mzxid: zxidText(stat.mzxid),
      mtime: new Date(stat.mtime).toISOString(),
      version: stat.version,
      aversion: stat.aversion,
      ephemeralOwner: String(stat.ephemeralOwner),
      dataLength: stat.dataLength,
    },
  };
}

function cutData(data: Uint8Array, bytesMax: number | undefined): { data: string } | { dataBase64: string } {
  const shown = Buffer.from(data.buffer, data.byteOffset, data.length).subarray(0, bytesMax);
  // The decoder leaves out a character that the limit has cut.
  return isUtf8(data) ? { data: new StringDecoder().write(shown) } : { dataBase64: shown.toString("base64") };
}
