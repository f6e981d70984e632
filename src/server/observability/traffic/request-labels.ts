/** The texts under which requests are reported. Clients choose them, so each has a maximum length. */
import { Buffer } from "node:buffer";
import { type AuthId, identityNameOf } from "../../../core/auth/auth-scheme.ts";
import type { Request } from "../../../core/pipeline/connections/connection.ts";
import { firstPathOf } from "../../../core/pipeline/fairness/request-paths.ts";
import { OFFER_PATH_PREFIX } from "../../../protocol/bulk-discovery.ts";
import { parseScanPath } from "../../../protocol/children-scan.ts";

const CHARS_MAX = 256;
const IDENTITIES_MAX = 4;

/** The request's path, cut after `depthMax` levels. For a scan it is the parent's. Undefined if it names no znode. */
export function pathLabel(request: Request, depthMax: number): string | undefined {
  const path = firstPathOf(request);
  if (path === undefined || !path.startsWith("/") || path.startsWith(OFFER_PATH_PREFIX)) return undefined;
  const short = shortened(parseScanPath(path)?.path ?? path);
  let end = 0;
  for (let depth = 0; depth < depthMax && end >= 0; depth++) end = short.indexOf("/", end + 1);
  return end < 0 ? short : short.slice(0, end);
}

/** Returns `/a/*` for `/a/b` and for `/a/b/*`. */
export function coarserPath(path: string): string {
  const own = path.endsWith("/*") ? path.slice(0, -2) : path;
  return `${own.slice(0, Math.max(0, own.lastIndexOf("/")))}/*`;
}

/** The names under which a client has authenticated, separated by commas. */
export function identityLabel(ids: readonly AuthId[]): string {
  const names = ids.slice(0, IDENTITIES_MAX + 1).flatMap((id) => identityNameOf(id) ?? []);
  return shortened(names.join(","));
}

/** A long text is copied, because a slice would keep all of it in memory. */
function shortened(text: string): string {
  return text.length <= CHARS_MAX ? text : `${Buffer.from(text.slice(0, CHARS_MAX)).toString()}...`;
}
