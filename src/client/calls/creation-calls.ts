import type { Rng } from "../../base/ports.ts";
import { encodeJson } from "../../base/values/codecs.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import type { BasicCalls } from "../basic-calls.ts";
import type { BulkCalls } from "../bulk/bulk-calls.ts";
import { type CreateIfAbsentOptions, IF_ABSENT } from "../bulk/bulk-options.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import { type CreateOptions, ENSURE, type EnsureOptions } from "../call-options.ts";
import { asCall } from "../call-site.ts";
import { withChroot } from "../client-paths.ts";
import { createCall, creationOptions, withOwnData } from "../create-call.ts";
import { serverPathOfCreate } from "../create-flags.ts";
import type { CreateResult } from "../types.ts";
import { createProtected, randomGuid } from "./protected-create.ts";
import { ensureServerPath, withParents } from "./subtrees.ts";

/** The client's calls that create znodes. */
export class CreationCalls {
  readonly #client: BasicCalls;
  readonly #dispatcher: CallDispatcher;
  readonly #bulk: BulkCalls;
  readonly #rng: Rng;

  constructor(client: BasicCalls, dispatcher: CallDispatcher, bulk: BulkCalls, rng: Rng) {
    this.#client = client;
    this.#dispatcher = dispatcher;
    this.#bulk = bulk;
    this.#rng = rng;
  }

  /** @param method the client's method that errors name */
  create(method: string, path: string, options: CreateOptions | undefined): Promise<CreateResult> {
    try {
      const provided = creationOptions(path, options, method);
      if (provided.parents === true) return this.#createWithParents(method, path, provided);
      if (provided.protection !== undefined)
        return createProtected(this.#client, randomGuid(this.#rng), path, withOwnData(provided));
      const call = createCall(serverPathOfCreate(this.#dispatcher.chroot, path, provided.mode), provided);
      call.method = method;
      return this.#dispatcher.submit(call, provided);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  createJson(path: string, value: unknown, options?: Omit<CreateOptions, "data">): Promise<CreateResult> {
    try {
      const provided = creationOptions(path, options, "createJson");
      return this.create("createJson", path, { ...provided, data: encodeJson(value, "createJson") });
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async createAll(path: string, options?: CreateOptions): Promise<CreateResult> {
    return this.#createWithParents("createAll", path, creationOptions(path, options, "createAll"));
  }

  #createWithParents(method: string, path: string, options: CreateOptions): Promise<CreateResult> {
    const provided = withOwnData({ ...options, parents: false });
    return asCall(
      method,
      path,
      withParents(this.#client, path, provided, () => this.#client.create(path, provided)),
    );
  }

  async createIfAbsent(path: string, options: CreateIfAbsentOptions | undefined): Promise<void> {
    znodePath.check(path, "createIfAbsent", "path");
    const provided = IF_ABSENT.read(options, "createIfAbsent");
    const create = (): Promise<void> =>
      this.#bulk.ensure(withChroot(this.#dispatcher.chroot, path), provided);
    const created = provided.parents === true ? withParents(this.#client, path, provided, create) : create();
    this.#bulk.prefetchOffer();
    return asCall("createIfAbsent", path, created);
  }

  async ensurePath(path: string, options?: EnsureOptions): Promise<void> {
    znodePath.check(path, "ensurePath", "path");
    const provided = ENSURE.read(options, "ensurePath");
    const create = (at: string): Promise<void> => this.#bulk.ensure(at, provided);
    await asCall("ensurePath", path, ensureServerPath(withChroot(this.#dispatcher.chroot, path), create));
  }
}
