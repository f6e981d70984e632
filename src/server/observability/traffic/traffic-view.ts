import type { TrafficView } from "../../../admin/top-traffic.ts";
import { type AccessSource, ReadPolicy } from "../../../core/access/read-policy.ts";
import type { AuthId } from "../../../core/auth/auth-scheme.ts";
import { NO_NODE } from "../../../core/tree/tree-types.ts";

/** A view that also knows whether its caller may read a znode. */
export interface AccessView extends TrafficView {
  mayRead(path: string): boolean;
}

/**
 * Applies the access policy to the top lists. A path is a list of children's names, so it needs read permission on its
 * ancestors. As in history, a user is shown to those who may read the znodes that the user has accessed.
 */
export function trafficView(
  server: () => AccessSource,
  ids: readonly AuthId[],
  isAdministrator = false,
): AccessView {
  const policy = new ReadPolicy(server, ids);
  const visiblePath = (path: string, isMissingOpen: boolean): string => {
    for (let end = 0; end >= 0; end = path.indexOf("/", end + 1)) {
      const ancestor = path.slice(0, end) || "/";
      if (!policy.allowsNow(ancestor)) return ancestor;
      // A rule also hides the names below a znode that does not exist.
      if (!isMissingOpen && server().database.tree.lookup(ancestor) === NO_NODE) return ancestor;
    }
    return path;
  };
  const mayRead = (path: string): boolean => visiblePath(path, true) === path && policy.allowsNow(path);
  return {
    visiblePath,
    mayRead,
    rulesAllow: (path) => policy.rulesAllow(path),
    showsIdentity: ({ private_paths: paths }) =>
      paths === undefined || isAdministrator || (paths.length > 0 && paths.every(mayRead)),
  };
}
