import { signal } from "@preact/signals";

/** `#/tree/a/b` is the page `tree` with the path `/a/b`. */
export interface Route {
  readonly page: string;
  readonly path: string;
}

function current(): Route {
  const [page = "overview", ...names] = location.hash
    .slice(1)
    .split("/")
    .filter((part) => part !== "");
  return { page, path: `/${names.map(decoded).join("/")}` };
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    // Somebody has typed a percent sign into the address bar.
    return name;
  }
}

/** Where the visitor is. */
export const route = signal(current());
addEventListener("hashchange", () => (route.value = current()));

/** The link to a page. */
export function hrefOf(page: string, path = ""): string {
  return `#/${page}${path.split("/").map(encodeURIComponent).join("/")}`;
}

/** Shows a znode on the Tree page. */
export function openZnode(path: string): void {
  location.hash = hrefOf("tree", path);
}
