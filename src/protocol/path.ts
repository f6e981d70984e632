/**
 * Znode paths (client-protocol 4.2). A path is a sequence of segments, each preceded by `/`. The root is `/`, except in
 * snapshots and digests, where it is "".
 */

export const ROOT_PATH = "/";
export const ZOOKEEPER_PATH = "/zookeeper";
export const QUOTA_PATH = "/zookeeper/quota";
export const CONFIG_PATH = "/zookeeper/config";

const SUFFIX_DIGITS = 10;
const SLASH = 0x2f;

/** The four znodes that exist before the first transaction and cannot be deleted (client-protocol 4.8). */
export function isSystemPath(path: string): boolean {
  return path === ROOT_PATH || path === ZOOKEEPER_PATH || path === QUOTA_PATH || path === CONFIG_PATH;
}

/** Whether the path is a descendant of `/zookeeper`. The tree digest excludes these znodes (quorum-protocol 7). */
export function isBelowZookeeper(path: string): boolean {
  // Every write asks this several times, and one character is much cheaper to compare than a prefix.
  return path.length > ZOOKEEPER_PATH.length && path[1] === "z" && path.startsWith("/zookeeper/");
}

/** Like `path.lastIndexOf("/")`, which calls into the runtime and is several times slower for a short name. */
export function lastSlashOf(path: string): number {
  let at = path.length - 1;
  while (at >= 0 && path.charCodeAt(at) !== SLASH) at--;
  return at;
}

/** Returns the parent path: `/a` for `/a/b`, `/` for `/a`. Undefined for the root or a string without a slash. */
export function parentOf(path: string): string | undefined {
  const slash = lastSlashOf(path);
  if (slash < 0 || path.length === 1) return undefined;
  return slash === 0 ? ROOT_PATH : path.slice(0, slash);
}

/** The most names in a path for the features that examine each of its ancestors. Ordinary requests have no such limit. */
export const DEPTH_MAX = 1000;

/** Whether a path has more than {@link DEPTH_MAX} names. */
export function isTooDeep(path: string): boolean {
  return path.length > 2 * DEPTH_MAX && path.split("/", DEPTH_MAX + 2).length > DEPTH_MAX + 1;
}

/** A path and its ancestors, up to the root. */
export function pathAndAncestors(path: string): string[] {
  const paths: string[] = [];
  for (let at: string | undefined = path; at !== undefined; at = parentOf(at)) paths.push(at);
  return paths;
}

/** Returns the last segment: `b` for `/a/b`, and "" for the root. */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** The path of a child of `parent`, which may be the root. */
export function childOf(parent: string, name: string): string {
  return parent === ROOT_PATH || parent === "" ? `/${name}` : `${parent}/${name}`;
}

/** Whether no path may contain this UTF-16 code unit. */
export function isForbidden(unit: number): boolean {
  if (unit < 0x7f) return unit <= 0x1f;
  if (unit <= 0x9f) return true;
  return (unit >= 0xd800 && unit <= 0xf8ff) || unit >= 0xfff0;
}

/**
 * Returns the reason why `path` is not a valid znode path, or undefined if it is valid. Offsets in the reason count
 * UTF-16 code units. As in Apache, characters outside the Basic Multilingual Plane are rejected.
 */
export function validatePath(path: string | null): string | undefined {
  if (path === null) return "path is null";
  if (path.length === 0) return "path is empty";
  if (path.charCodeAt(0) !== SLASH) return "path must start with a / character";
  const length = path.length;
  if (length === 1) return undefined;
  if (path.charCodeAt(length - 1) === SLASH) return "path must not end with a / character";
  let segmentAt = 1;
  for (let i = 1; i < length; i++) {
    const unit = path.charCodeAt(i);
    if (unit === SLASH) {
      if (i === segmentAt) return atOffset("empty znode name", i);
      if (isRelative(path, segmentAt, i)) return atOffset("relative path segment", segmentAt);
      segmentAt = i + 1;
    } else if (unit === 0) {
      return atOffset("NUL character", i);
    } else if (isForbidden(unit)) {
      return atOffset(`invalid character U+${unit.toString(16).toUpperCase().padStart(4, "0")}`, i);
    }
  }
  return isRelative(path, segmentAt, length) ? atOffset("relative path segment", segmentAt) : undefined;
}

/** With this template in the branches of the loop, V8 would turn the offset of every valid character into text. */
function atOffset(fault: string, offset: number): string {
  return `${fault} at offset ${offset}`;
}

function isRelative(path: string, start: number, end: number): boolean {
  if (path.charCodeAt(start) !== 0x2e) return false;
  return end - start === 1 || (end - start === 2 && path.charCodeAt(start + 1) === 0x2e);
}

/** The minimal path check that create makes before it looks at the ACL or adds a suffix (client-protocol 4.2). */
export function hasSlashAndNoNul(path: string): boolean {
  return path.includes("/") && !path.includes("\0");
}

/**
 * The suffix of a sequential znode: Java's `%010d` of an int32. A negative number (only after 2^31 creates) keeps its
 * sign inside the ten characters, and -2147483648 needs eleven (client-protocol 4.6).
 */
export function sequenceSuffix(counter: number): string {
  if (counter >= 0) return String(counter).padStart(SUFFIX_DIGITS, "0");
  return `-${String(-counter).padStart(SUFFIX_DIGITS - 1, "0")}`;
}

/**
 * Strips the chroot from a server path. With the chroot `/app`, `/app/a` becomes `/a` and `/app` becomes `/`. A path
 * outside the chroot, such as that of the config znode, is returned unchanged.
 */
export function withoutChroot(path: string, chroot: string): string {
  if (chroot === "" || !path.startsWith(chroot)) return path;
  if (path.length === chroot.length) return "/";
  return path.charCodeAt(chroot.length) === SLASH ? path.slice(chroot.length) : path;
}
