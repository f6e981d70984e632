import { signal } from "@preact/signals";

/** `#/tree/a/b` is the page `tree` with the path `/a/b`. */
export interface Route {
  readonly page: string;
  readonly path: string;
  /** The zxid or `now` after `?at=`, which opens the history of the path. */
  readonly at: string | undefined;
}

function current(): Route {
  const [place = "", at] = location.hash.split("?at=");
  const [page = "overview", ...names] = place
    .slice(1)
    .split("/")
    .filter((part) => part !== "");
  return { page, path: `/${names.map(decoded).join("/")}`, at };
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

/** Each returns true to keep the visitor on the page. */
const guards = new Set<() => boolean>();

/** Lets `holdsBack` prevent a navigation, such as by the Back button, until the returned function is called. */
export function guardRoute(holdsBack: () => boolean): () => void {
  guards.add(holdsBack);
  return () => void guards.delete(holdsBack);
}

function follow(event: HashChangeEvent): void {
  if (![...guards].some((holdsBack) => holdsBack())) route.value = current();
  else {
    // A browser cannot cancel this event, so the address is put back, and no other listener learns of it.
    history.pushState(null, "", event.oldURL);
    event.stopImmediatePropagation();
  }
}

addEventListener("hashchange", follow, { capture: true });

/** The link to a page. */
export function hrefOf(page: string, path = ""): string {
  return `#/${page}${path.split("/").map(encodeURIComponent).join("/")}`;
}

/** The link to a znode at a past zxid. */
export function hrefAt(path: string, at: string): string {
  return `${hrefOf("tree", path)}?at=${at}`;
}

/** Shows a znode on the Tree page. */
export function openZnode(path: string): void {
  location.hash = hrefOf("tree", path);
}
