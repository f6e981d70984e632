import { listOf, options, type Schema } from "../../base/arguments/index.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import type { CreateOptions } from "../call-options.ts";
import { CALL, type CallOptions, callOptionsOf, expectedVersion } from "../call-options.ts";
import { asCall } from "../call-site.ts";
import { createCall, withOwnData } from "../create-call.ts";
import { Call } from "../machine/call.ts";
import type { ReadResult } from "../multi-op.ts";
import type { GetOp } from "../operations.ts";
import type { ResolvedOptions } from "../options.ts";
import type { BulkContext } from "./bulk-context.ts";
import {
  type ChildrenPage,
  type ChildrenWithDataResult,
  type CreateIfAbsentOptions,
  DELETE_ALL,
  type DeleteAllOptions,
  PAGE,
  type PageOptions,
} from "./bulk-options.ts";
import { childrenWithData, getMany } from "./bulk-reads.ts";
import { childrenPages, positionOf } from "./children-pages.ts";
import { hasCode, NOT_OFFERED, ServerOffer } from "./server-offer.ts";
import { SubtreeDeletion } from "./subtree-deletion.ts";

const PATHS: Schema<readonly string[]> = listOf(znodePath, "paths");
/** In 0.1.0 a `version` limited every delete, and ignoring it would delete more. */
const VERSIONED_DELETE_ALL = options({ ...DELETE_ALL.fields, version: expectedVersion });

/** Validates the arguments of the client's bulk calls and runs them. `Client` documents each. */
export class BulkCalls {
  readonly #context: BulkContext;
  readonly #dispatcher: CallDispatcher;

  constructor(
    client: BulkContext["client"],
    dispatcher: CallDispatcher,
    sendingLink: () => number | undefined,
    { pendingCallsMax, requestBytesMax, replyBytesMax }: ResolvedOptions,
  ) {
    const offer = new ServerOffer(dispatcher, sendingLink, replyBytesMax);
    this.#context = { client, offer, pendingCallsMax, requestBytesMax };
    this.#dispatcher = dispatcher;
  }

  async childrenPage(path: string, options: PageOptions | undefined): Promise<ChildrenPage> {
    const { value } = await asCall("childrenPage", path, this.#pages("childrenPage", path, options).next());
    return value!;
  }

  childrenPages(path: string, options: PageOptions | undefined): AsyncIterableIterator<ChildrenPage> {
    const pages = this.#pages("childrenPages", path, options);
    return (async function* () {
      for (;;) {
        const { done, value } = await asCall("childrenPages", path, pages.next());
        if (done) return;
        yield value;
      }
    })();
  }

  #pages(method: string, path: string, options: PageOptions | undefined): AsyncGenerator<ChildrenPage, void> {
    znodePath.check(path, method, "path");
    const { cursor, pageSize, ...limits } = PAGE.read(options, method);
    return childrenPages(this.#context, path, positionOf(cursor, method), pageSize, limits);
  }

  async childrenWithData(path: string, options: CallOptions | undefined): Promise<ChildrenWithDataResult> {
    znodePath.check(path, "childrenWithData", "path");
    const limits = callOptionsOf(CALL.validate(options, "childrenWithData"));
    return asCall("childrenWithData", path, childrenWithData(this.#context, path, limits));
  }

  async getMany(paths: readonly string[], options: CallOptions | undefined): Promise<ReadResult<GetOp>[]> {
    PATHS.check(paths, "getMany", "paths");
    const limits = callOptionsOf(CALL.validate(options, "getMany"));
    return getMany(this.#context, [...paths], limits);
  }

  /** Like `createIfAbsent`, for validated options and a path that includes the chroot. */
  ensure(serverPath: string, options: CreateIfAbsentOptions): Promise<void> {
    return createIfAbsent(this.#dispatcher, this.#context.offer, serverPath, options);
  }

  /** Starts to query the server's operations, so that later calls can use them without waiting. */
  prefetchOffer(): void {
    this.#context.offer.prefetch();
  }

  async deleteAll(path: string, options: DeleteAllOptions | undefined): Promise<void> {
    znodePath.check(path, "deleteAll", "path");
    const settings = VERSIONED_DELETE_ALL.read(options, "deleteAll");
    return asCall(
      "deleteAll",
      path,
      new SubtreeDeletion(this.#context, callOptionsOf(settings), settings).run(path),
    );
  }
}

/**
 * Creates a znode unless it exists. It does not wait to learn what the server offers, so the call keeps its place among
 * the application's other calls. `serverPath` includes the chroot.
 */
function createIfAbsent(
  dispatcher: CallDispatcher,
  offer: ServerOffer,
  serverPath: string,
  options: CreateOptions,
): Promise<void> {
  return dispatcher.retries.run("idempotent", withOwnData(options), (limits) =>
    createOnce(dispatcher, offer, serverPath, limits),
  );
}

async function createOnce(
  dispatcher: CallDispatcher,
  offer: ServerOffer,
  serverPath: string,
  options: CreateOptions,
): Promise<void> {
  const create = createCall(serverPath, options);
  if (offer.has(OpCode.createIfNotExists)) {
    const { data, acl, number } = create;
    const call = new Call(OpCode.createIfNotExists, serverPath, { data, acl, number });
    if ((await offer.submit(call, options)) !== NOT_OFFERED) return;
  }
  try {
    await dispatcher.submit(create, options);
  } catch (error) {
    if (!hasCode(error, "NODEEXISTS")) throw error;
  }
}
