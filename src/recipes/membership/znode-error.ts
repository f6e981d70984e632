import { ErrorCode, KeeperError } from "../../client/index.ts";
import { ZXID_NONE } from "../../protocol/zxid.ts";

/** The error for a znode that a recipe has found to be another one than its own. */
export function znodeError(code: "NODEEXISTS" | "NONODE", path: string, hint?: string): KeeperError {
  const op = code === "NODEEXISTS" ? "create" : "setData";
  return new KeeperError({ code, codeNumber: ErrorCode[code], path, op, zxid: ZXID_NONE, hint });
}
