// Validates the arguments of the bulk calls, and attributes their errors.
import { listOf, type Schema } from "../../base/arguments/index.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { CallContext } from "../call-context.ts";
import { CALL, type CallOptions, callOptionsOf } from "../call-options.ts";
import { asCall } from "../call-site.ts";
import type { ReadResult } from "../multi-op.ts";
import type { GetOp } from "../operations.ts";
import {
  type ChildrenPage,
  type ChildrenWithDataResult,
  DELETE_ALL,
  type DeleteAllOptions,
  PAGE,
  type PageOptions,
} from "./bulk-options.ts";
import { readChildren, readMany } from "./bulk-reads.ts";
import { listPages, positionOf } from "./children-pages.ts";
import { RootGuard } from "./root-guard.ts";
import { SubtreeDeletion } from "./subtree-deletion.ts";

const PATHS: Schema<readonly string[]> = listOf(znodePath, "paths");

export async function childrenPage(
  context: CallContext,
  path: string,
  options: PageOptions | undefined,
): Promise<ChildrenPage> {
  const { value } = await asCall("childrenPage", path, pages(context, "childrenPage", path, options).next());
  return value!;
}

export function childrenPages(
  context: CallContext,
  path: string,
  options: PageOptions | undefined,
): AsyncIterableIterator<ChildrenPage> {
  const listing = pages(context, "childrenPages", path, options);
  return (async function* () {
    for (;;) {
      const { done, value } = await asCall("childrenPages", path, listing.next());
      if (done) return;
      yield value;
    }
  })();
}

function pages(
  context: CallContext,
  method: string,
  path: string,
  options: PageOptions | undefined,
): AsyncGenerator<ChildrenPage, void> {
  znodePath.check(path, method, "path");
  const { cursor, pageSize, ...limits } = PAGE.read(options, method);
  return listPages(context, path, positionOf(cursor, method), pageSize, limits);
}

export async function childrenWithData(
  context: CallContext,
  path: string,
  options: CallOptions | undefined,
): Promise<ChildrenWithDataResult> {
  znodePath.check(path, "childrenWithData", "path");
  const limits = callOptionsOf(CALL.validate(options, "childrenWithData"));
  return asCall("childrenWithData", path, readChildren(context, path, limits));
}

export async function getMany(
  context: CallContext,
  paths: readonly string[],
  options: CallOptions | undefined,
): Promise<ReadResult<GetOp>[]> {
  PATHS.check(paths, "getMany", "paths");
  return readMany(context, [...paths], callOptionsOf(CALL.validate(options, "getMany")));
}

export async function deleteAll(
  context: CallContext,
  path: string,
  options: DeleteAllOptions | undefined,
  czxid?: Zxid,
): Promise<void> {
  znodePath.check(path, "deleteAll", "path");
  const settings = DELETE_ALL.read(options, "deleteAll");
  const limits = callOptionsOf(settings);
  const guard = czxid === undefined ? undefined : new RootGuard(context, limits, path, czxid);
  return asCall("deleteAll", path, new SubtreeDeletion(context, limits, { ...settings, guard }).run(path));
}
