import type { InvalidDataError } from "../../client/index.ts";
import { type ErrorSink, report } from "../shared/report.ts";
import { isSameWrite } from "../shared/same-write.ts";
import type { ValueFormat } from "../shared/value-format.ts";
import type { CachedNode, TypedNode } from "./cached-node.ts";

/** Names the method with which recipes that are built on a `TreeCache` choose how it decodes znodes. */
export const DECODE_WITH: unique symbol = Symbol("decode with");

/** Adds the value to a znode that a cache has read. `before` is what the cache had at that path. */
export async function typedNode<T>(
  node: CachedNode,
  before: TypedNode<T> | undefined,
  format: Pick<ValueFormat<T>, "decode">,
  options: ErrorSink,
): Promise<TypedNode<T>> {
  if (before !== undefined && isSameWrite(before.stat, node.stat)) return { ...before, ...node };
  // Parents that were created on the way have no data.
  if (!node.data?.length) return { ...node, value: undefined, error: undefined };
  try {
    return { ...node, value: await format.decode(node.path, node.data), error: undefined };
  } catch (error) {
    report("a cached value is invalid", error, options);
    const value = before?.stat.czxid === node.stat.czxid ? before.value : undefined;
    return { ...node, value, error: error as InvalidDataError };
  }
}
