import { isForbidden } from "../../protocol/path.ts";
import { UsageError } from "./cli-error.ts";

/**
 * Validates a path before sending it, with the messages of Apache's client (command-line 2.7). The path of a sequential
 * create may end in a slash, because the server appends a number.
 * @throws {@link UsageError} if the path is invalid
 */
export function checkPath(path: string, kind: "path" | "sequential" = "path"): string {
  const reason = pathProblem(kind === "sequential" ? `${path}1` : path, path);
  if (reason !== undefined) throw new UsageError(reason, path, meantPath(path));
  return path;
}

/** Suggests a normalised form of an invalid path, or returns undefined if that is invalid too. */
function meantPath(text: string): string | undefined {
  const names = text.split("/").filter((name) => !["", ".", ".."].includes(name));
  const path = `/${names.join("/")}`;
  return text === "" || pathProblem(path, path) !== undefined ? undefined : path;
}

function pathProblem(path: string, shown: string): string | undefined {
  if (path.length === 0) return "Path length must be > 0";
  if (path[0] !== "/") return "Path must start with / character";
  if (path.length === 1) return undefined;
  if (path.endsWith("/")) return "Path must not end with / character";
  const found = segmentProblem(path);
  return found === undefined ? undefined : `Invalid path string "${shown}" caused by ${found}`;
}

function segmentProblem(path: string): string | undefined {
  for (let at = 1; at < path.length; at++) {
    const unit = path.charCodeAt(at);
    if (unit === 0) return `null character not allowed @${at}`;
    const isEnd = at + 1 === path.length || path[at + 1] === "/";
    if (path[at] === "/" && path[at - 1] === "/") return `empty node name specified @${at}`;
    if (path[at] === "." && isEnd && isRelativeEnd(path, at)) return `relative paths not allowed @${at}`;
    if (isForbidden(unit)) return `invalid character @${at}`;
  }
  return undefined;
}

/** Whether the segment that ends at `at` is `.` or `..`. */
function isRelativeEnd(path: string, at: number): boolean {
  if (path[at - 1] === "/") return true;
  return path[at - 1] === "." && path[at - 2] === "/";
}
