import { ActionError, IncompleteError } from "../actions/action-error.ts";
import { AuthFailedError, KeeperError, MisuseError, ZooKeeperError } from "../client/index.ts";
import { HistoryError } from "../protocol/history.ts";
import type { Failure } from "./shared/api.ts";
import { incompleteText } from "./shared/page-import.ts";

export { absence } from "../actions/walk/paced-walk.ts";

/**
 * A call that the dashboard rejects. Outcomes that the pages expect have HTTP status 200, as the errors of Apache's
 * admin commands have, because browsers report every other status as an error in their console.
 */
export class CallRejectedError extends Error {
  readonly code: string;
  readonly status: number;

  constructor(code: string, message: string, status = 200) {
    super(message);
    this.code = code;
    this.status = status;
  }
}

const EXPLANATIONS: Readonly<Record<string, (path: string) => string>> = {
  NOAUTH: (path) => `The ACLs do not allow this for ${path}. Sign in as a user who has the permission.`,
  NONODE: (path) => `${path} or its parent does not exist.`,
  NODEEXISTS: (path) => `${path} already exists. Choose another name.`,
  BADVERSION: (path) => `Another client has changed ${path} in the meantime. Your change was not made.`,
  NOTEMPTY: (path) => `${path} has new children. Look at them, then delete it again.`,
  INVALIDACL: (path) => `The server does not accept this ACL for ${path}. Check each scheme and id.`,
  APIERROR: (path) =>
    `${path} does not fit into the memory of the servers (treeMemoryLimit). Delete something first.`,
  QUOTAEXCEEDED: (path) => `${path} would exceed a hard quota. Delete something or raise the quota.`,
};

/** The failure to report to the visitor. Undefined for an unexpected error, which belongs in the log. */
export function failureOf(error: unknown): Failure | undefined {
  if (error instanceof CallRejectedError || error instanceof HistoryError)
    return { code: error.code, message: error.message };
  if (error instanceof IncompleteError) {
    const failure = failureOf(error.cause);
    return failure && { ...failure, message: `${failure.message} ${incompleteText(error)}` };
  }
  if (error instanceof ActionError && error.code === "NOAUTH")
    return { code: error.code, message: `${error.message} Sign in as a user who has the permission.` };
  if (error instanceof ActionError) return { code: error.code ?? "BADARGUMENTS", message: error.message };
  if (error instanceof AuthFailedError)
    return { code: "AUTHFAILED", message: "The server only serves authenticated clients. Sign in first." };
  if (error instanceof MisuseError && error.settingProblem?.code === "REQUEST_TOO_LARGE") {
    const message = `The data is too large for the limit of ${error.settingProblem.limitBytes} bytes in a request (jute.maxbuffer).`;
    return { code: "BADARGUMENTS", message };
  }
  if (error instanceof MisuseError) return { code: "BADARGUMENTS", message: error.message };
  if (!(error instanceof ZooKeeperError)) return undefined;
  if (error.outcome === "unknown") {
    const message = `The answer was lost, so the change may have been made. Check before you repeat it: ${error.message}`;
    return { code: "UNKNOWN", message };
  }
  if (!(error instanceof KeeperError)) return { code: "UNAVAILABLE", message: error.message };
  return {
    code: error.code,
    message: EXPLANATIONS[error.code]?.(error.path ?? "the znode") ?? error.message,
  };
}
