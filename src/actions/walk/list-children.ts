import type { ChildrenPage, ChildrenResult, Client, PageOptions, WatchCallback } from "../../client/index.ts";
import type { LIST_MANY } from "../../protocol/children-scan.ts";

/** The calls that list children. A historical view has no bulk reads. */
export interface ChildLister extends Partial<Pick<Client, typeof LIST_MANY>> {
  children(path: string, options?: { readonly watch?: WatchCallback }): Promise<ChildrenResult>;
  childrenPage?(path: string, options?: PageOptions): Promise<ChildrenPage>;
}

/** More than fits into a reply, so a list is split only where it exceeds the server's `jute.maxbuffer`. */
const PAGE_SIZE = 1_000_000;

/** Like `children`, but for any number of them where the server has pages. A list with a watch is one request. */
export async function listChildren(
  client: ChildLister,
  path: string,
  watch?: WatchCallback,
): Promise<ChildrenResult> {
  if (watch !== undefined || client.childrenPage === undefined)
    return client.children(path, watch === undefined ? {} : { watch });
  let page = await client.childrenPage(path, { pageSize: PAGE_SIZE });
  if (page.cursor === undefined) return page;
  // A child that is deleted and created again is in two pages.
  const names = new Set(page.children);
  while (page.cursor !== undefined) {
    page = await client.childrenPage(path, { pageSize: PAGE_SIZE, cursor: page.cursor });
    for (const name of page.children) names.add(name);
  }
  return { children: [...names], stat: page.stat };
}
