import type { ZnodeIdentity } from "../../protocol/children-scan.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import type { MultiResult } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { ZXID_NONE, type Zxid } from "../../protocol/zxid.ts";
import type { CallContext } from "../call-context.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { KeeperError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import { op } from "../operations.ts";
import { multiIfUnchanged, statCheck } from "./scan-calls.ts";
import { NOT_OFFERED } from "./server-offer.ts";

/** The most that a comparison adds to a request, apart from its path. */
const COMPARISON_BYTES = 128;

/**
 * Stops the deletion of a subtree once another client has replaced its root. Each txn compares the root where the leader
 * offers that. Elsewhere only a read precedes each batch, because a queue's consumers would take a pin for an item.
 */
export class RootGuard {
  /** The most that the guard adds to a request. */
  readonly bytes: number;
  readonly #context: CallContext;
  readonly #options: CallOptions;
  readonly #root: ZnodeIdentity;

  constructor(context: CallContext, options: CallOptions, path: string, czxid: Zxid) {
    this.bytes = COMPARISON_BYTES + 3 * (context.client.chroot.length + path.length);
    this.#context = context;
    this.#options = options;
    // A root that holds a heartbeat or a counter must not leave the subtree half deleted.
    this.#root = { path, czxid, version: -1, aversion: -1 };
  }

  /** @throws KeeperError with BADVERSION if the root has been replaced */
  async check(): Promise<void> {
    const { path, czxid } = this.#root;
    const stat = await this.#context.client.exists(path, this.#options);
    if (stat === null || stat.czxid === czxid) return;
    const code = "BADVERSION";
    throw new KeeperError({ code, codeNumber: ErrorCode[code], path, op: "delete", zxid: ZXID_NONE });
  }

  /** Deletes znodes in one txn. Resolves with false, and sends no write, if the leader offers no comparison. */
  async delete(paths: readonly string[]): Promise<boolean> {
    const operations = paths.map((path) => op.delete(path));
    return (await multiIfUnchanged(this.#context, operations, [this.#root], this.#options)) !== undefined;
  }

  /** Deletes the whole subtree in one txn. Resolves with NOT_OFFERED if that fails, as for more than `limit` znodes. */
  async removeRecursive(limit: number): Promise<unknown> {
    const { client, offer } = this.#context;
    const removal = { type: OpCode.removeRecursive, path: withChroot(client.chroot, this.#root.path), limit };
    const call = new Call(OpCode.multi, null, { extra: [statCheck(client.chroot, this.#root), removal] });
    const results = await offer.submit<readonly MultiResult[]>(call, this.#options, OpCode.removeRecursive);
    return results === NOT_OFFERED || results[0]?.type === OpCode.error ? NOT_OFFERED : results;
  }
}
