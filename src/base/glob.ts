/**
 * Whether a whole name matches a glob, in which `*` is any number of characters and `?` is one. A mismatch goes back
 * only to the last star. A RegExp would go back to all of them, which takes exponential time.
 */
export function matchesGlob(pattern: string, name: string): boolean {
  let next = 0;
  let lastStar: { readonly next: number; at: number } | undefined;
  for (let at = 0; at < name.length;) {
    if (pattern[next] === "*") lastStar = { next: ++next, at };
    else if (pattern[next] === "?" || pattern[next] === name[at]) [next, at] = [next + 1, at + 1];
    else if (lastStar !== undefined) [next, at] = [lastStar.next, ++lastStar.at];
    else return false;
  }
  return /^\**$/.test(pattern.slice(next));
}
