import { misuse } from "../../base/arguments/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { LAST_PAGE } from "../../protocol/operations/bulk/reads.ts";
import { childOf } from "../../protocol/path.ts";
import type { Stat } from "../../protocol/records/data.ts";
import type { CallContext } from "../call-context.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { Call } from "../machine/call.ts";
import type { ChildrenPage } from "./bulk-options.ts";
import { forEachPath } from "./path-batches.ts";
import { NOT_OFFERED } from "./server-offer.ts";

/**
 * Where a listing continues. One that began on Menagerie is ordered by age, and one that began on Apache by name. The
 * offset of the wire format is not part of a position: it would skip a child after an earlier one of the same multi is
 * deleted, and servers may order such children differently.
 */
export type ListPosition = { readonly czxid: number } | { readonly afterName: string };

interface WirePage {
  readonly children: string[];
  readonly stat: Stat;
  readonly nextCzxid: number;
  readonly nextOffset: number;
}

const MAX_RETURNED = 2 ** 31 - 1;

/** @throws MisuseError if the cursor did not come from a page */
export function positionOf(cursor: string | undefined, call: string): ListPosition | undefined {
  if (cursor === undefined) return undefined;
  if (cursor.startsWith("n")) return { afterName: cursor.slice(1) };
  if (/^z\d{1,16}$/.test(cursor)) return { czxid: Number(cursor.slice(1)) };
  throw misuse(call, "cursor", { at: "", problem: "must be the cursor of an earlier page" });
}

/** Yields at least one page. A child that exists during the whole listing is in exactly one of them. */
export async function* listPages(
  context: CallContext,
  path: string,
  from: ListPosition | undefined,
  pageSize: number,
  options: CallOptions,
): AsyncGenerator<ChildrenPage, void, undefined> {
  let position = from;
  while (position === undefined || "czxid" in position) {
    const page = await pageByAge(context, path, position?.czxid ?? 0, pageSize, options);
    if (page === NOT_OFFERED) break;
    const { children, stat, nextCzxid } = page;
    yield { children, stat, cursor: nextCzxid === LAST_PAGE ? undefined : `z${nextCzxid}` };
    if (nextCzxid === LAST_PAGE) return;
    position = { czxid: nextCzxid };
  }
  const { children, stat } = await context.client.children(path, options);
  if (position !== undefined && "czxid" in position) {
    yield {
      children: await createdSince(context, path, children, position.czxid, options),
      stat,
      cursor: undefined,
    };
    return;
  }
  const afterName = position?.afterName ?? "";
  const names = children.filter((name) => name > afterName).sort();
  for (let start = 0; start === 0 || start < names.length; start += pageSize) {
    const page = names.slice(start, start + pageSize);
    yield { children: page, stat, cursor: start + pageSize < names.length ? `n${page.at(-1)}` : undefined };
  }
}

/** Reads a page that ends between two czxids. */
async function pageByAge(
  { client, offer }: CallContext,
  path: string,
  fromCzxid: number,
  pageSize: number,
  options: CallOptions,
): Promise<WirePage | typeof NOT_OFFERED> {
  const serverPath = withChroot(client.chroot, path);
  let children: string[] = [];
  for (let maxReturned = pageSize, minCzxid = fromCzxid, czxidOffset = 0; ;) {
    const extra = { path: serverPath, maxReturned, minCzxid, czxidOffset, watch: false };
    const page = await offer.submit<WirePage>(
      new Call(OpCode.getChildrenPaginated, serverPath, { extra }),
      options,
    );
    if (page === NOT_OFFERED) return page;
    children = czxidOffset === 0 ? page.children : children.concat(page.children);
    if (page.nextOffset < children.length) {
      // If the page has only some of a multi's children, leave them to the next page.
      return { ...page, children: children.slice(0, children.length - Math.max(0, page.nextOffset)) };
    }
    // One multi created all of these. Read them again with a higher limit, or in parts if they do not fit into one
    // reply.
    minCzxid = page.nextCzxid;
    if (czxidOffset > 0 || page.children.length < maxReturned) czxidOffset = page.nextOffset;
    else maxReturned = Math.min(2 * maxReturned, MAX_RETURNED);
  }
}

/** Finishes a listing by age on a server without pages. A child whose age cannot be read is repeated rather than lost. */
async function createdSince(
  context: CallContext,
  parent: string,
  names: readonly string[],
  czxid: number,
  options: CallOptions,
): Promise<string[]> {
  const paths = names.map((name) => childOf(parent, name));
  const isNew = await forEachPath(context, paths, async (path) => {
    try {
      return ((await context.client.exists(path, options))?.czxid ?? -1) >= czxid;
    } catch (error) {
      if (isCode(error, "NOAUTH")) return true;
      throw error;
    }
  });
  return names.filter((_, at) => isNew[at]);
}
