import { ActionError } from "../actions/action-error.ts";
import { MemoryShortageError } from "../base/working-memory.ts";
import { AuthFailedError, KeeperError, MisuseError, ZooKeeperError } from "../client/index.ts";
import { FeedEndedError } from "../protocol/feed.ts";

/** A failed request, with everything that is reported to its caller. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string;
  readonly details: { readonly path?: string | undefined; readonly index?: number | undefined };

  constructor(status: number, code: string, message: string, details: ApiError["details"] = {}) {
    super(message);
    this.status = status;
    this.code = code;
    this.details = details;
  }
}

/** The error for a parameter or a body that is not as the API describes it. */
export function badRequest(message: string): ApiError {
  return new ApiError(400, "BADARGUMENTS", message);
}

/** The status for each of ZooKeeper's codes, and a message if the client's own one would not fit HTTP. */
const KEEPER_ERRORS: Readonly<Record<string, readonly [status: number, text?: string]>> = {
  NOAUTH: [
    403,
    "is protected by an ACL or a rule. Send the credentials of a user who has the permission, as with curl -u USER:PASSWORD.",
  ],
  NONODE: [404, "or its parent does not exist."],
  NODEEXISTS: [409, "already exists."],
  BADVERSION: [409, "has a different version. Read it again."],
  NOTEMPTY: [409, "has children. Delete them first, or use DELETE with ?recursive."],
  NOCHILDRENFOREPHEMERALS: [409],
  QUOTAEXCEEDED: [409],
  APIERROR: [507],
  SESSIONMOVED: [503],
  THROTTLEDOP: [503],
};

/** The error to report to the caller. Undefined for an unexpected error, which belongs in the log. */
export function apiErrorOf(error: unknown): ApiError | undefined {
  if (error instanceof ApiError) return error;
  if (error instanceof FeedEndedError)
    return new ApiError(
      error.code === "NOAUTH" || error.code === "DISABLED" ? 403 : 503,
      error.code,
      error.message,
    );
  if (error instanceof AuthFailedError)
    return new ApiError(
      401,
      "AUTHFAILED",
      "The credentials are wrong, or the server requires a login. Check the Authorization header.",
    );
  if (error instanceof MemoryShortageError)
    return new ApiError(503, "BUSY", `${error.message}. Try again later, or read less at once.`);
  if (error instanceof MisuseError || error instanceof ActionError) return badRequest(error.message);
  if (!(error instanceof ZooKeeperError)) return undefined;
  if (error.outcome === "unknown")
    return new ApiError(
      504,
      "UNKNOWN",
      `The answer was lost, so the change may have been made: ${error.message}`,
    );
  if (!(error instanceof KeeperError)) return new ApiError(503, "UNAVAILABLE", error.message);
  const { code, path } = error;
  // A GET is a multi of reads, which its caller need not know.
  const index = error.op === "getData" ? undefined : error.index;
  const [status, text] = KEEPER_ERRORS[code] ?? [400];
  return new ApiError(status, code, text === undefined ? error.message : `${path} ${text}`, { path, index });
}
