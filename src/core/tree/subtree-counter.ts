/** Whether `path` is `top` or lies below it. */
export function isInSubtree(path: string, top: string): boolean {
  return top === "/" || (path.startsWith(top) && (path.length === top.length || path[top.length] === "/"));
}

/** Counts things that have paths, such as watches, in a few subtrees. It costs nothing until the first is queried. */
export class SubtreeCounter {
  readonly #all: () => Iterable<string>;
  #subtrees: { readonly top: string; count: number }[] = [];

  /** @param all returns the path of each existing thing */
  constructor(all: () => Iterable<string>) {
    this.#all = all;
  }

  /** The subtrees that are being counted. */
  get tops(): readonly string[] {
    return this.#subtrees.map(({ top }) => top);
  }

  /** The number at or below `top`. The first call for a subtree visits everything, and later ones nothing. */
  count(top: string): number {
    const known = this.#subtrees.find((subtree) => subtree.top === top);
    if (known !== undefined) return known.count;
    let count = 0;
    for (const path of this.#all()) if (isInSubtree(path, top)) count++;
    this.#subtrees.push({ top, count });
    return count;
  }

  changed(path: string, delta: number): void {
    if (this.#subtrees.length === 0 || delta === 0) return;
    for (const subtree of this.#subtrees) if (isInSubtree(path, subtree.top)) subtree.count += delta;
  }

  /** Stops counting in all other subtrees. */
  keepOnly(tops: readonly string[]): void {
    this.#subtrees = this.#subtrees.filter(({ top }) => tops.includes(top));
  }
}
