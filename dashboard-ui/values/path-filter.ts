/** Whether a path is a znode or lies below it. */
export function isAtOrBelow(path: string, top: string): boolean {
  return path === top || path.startsWith(`${top}/`);
}

/** A filter that begins with a slash selects that subtree. Any other text may occur anywhere, in either case. */
export function matchesPath(path: string, filter: string): boolean {
  const text = filter.trim();
  return text.startsWith("/")
    ? isAtOrBelow(path, text.replace(/\/$/, ""))
    : path.toLowerCase().includes(text.toLowerCase());
}
