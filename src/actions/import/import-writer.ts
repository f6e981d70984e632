import type { ACL, Client, CreateOp, WriteOp } from "../../client/index.ts";
import { MisuseError, OPEN_ACL, op } from "../../client/index.ts";
import type { BatchInspection } from "../../protocol/inspection.ts";
import { parentOf } from "../../protocol/path.ts";
import { isMasked } from "../acl-entry.ts";
import { PostconditionError } from "../action-error.ts";
import { groupsOf, ignoreRefusal, pathBytes } from "../batch-limits.ts";
import { inspect, isWithin } from "../inspect.ts";
import { allEnded } from "../operation.ts";
import type { SummaryReader } from "../walk/summary-reader.ts";
import { aclFromEntries, dataOf } from "../znode-values.ts";
import { readPresence } from "./existing-znodes.ts";
import type { ImportWrite } from "./import-target.ts";

/** The most writes in one txn. */
const WRITES_MAX = 500;

export interface DecodedWrite {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[];
  readonly version: number | undefined;
  readonly lifetime: Pick<CreateOp, "mode" | "ttlMs">;
}

/** Makes the writes of an import in multis where the server says that this is safe, and otherwise one by one. */
export class ImportWriter {
  readonly #client: Client;
  readonly #reader: SummaryReader;
  readonly #onWritten: (count: number) => void;
  /** The server's last statement about a subtree. */
  #known: { readonly top: string; readonly limits: Promise<BatchInspection | undefined> } | undefined;

  /** @param onWritten called with the number of znodes of each txn that the server has confirmed */
  constructor(client: Client, reader: SummaryReader, onWritten: (count: number) => void) {
    this.#client = client;
    this.#reader = reader;
    this.#onWritten = onWritten;
  }

  /** Applies writes that do not depend on each other. It fails only after all of them have ended. */
  async write(writes: readonly DecodedWrite[]): Promise<void> {
    if (writes.length === 0) return;
    const client = this.#client;
    const top = writes.reduce(
      (top, { path }) => commonAncestor(top, path),
      this.#known?.top ?? writes[0]!.path,
    );
    let limits: BatchInspection | undefined;
    if (writes.length > 1) limits = await (this.#known?.top === top ? this.#known.limits : this.#ask(top));
    const bytesOf = (write: DecodedWrite): number => pathBytes(client, "") + createBytes(write);
    const groups = groupsOf(writes, limits?.isMultiSafe ? limits : undefined, WRITES_MAX, bytesOf);
    const written = groups.map((group) => this.#writeGroup(group));
    // A quota may be set at any time. Asking now for the next writes takes no round trip of its own.
    this.#ask(top).catch(() => {});
    await allEnded(written);
  }

  #ask(top: string): Promise<BatchInspection | undefined> {
    this.#known = { top, limits: inspect(this.#client, "batch", top) };
    return this.#known.limits;
  }

  /** After a rejection, single writes show which znode has caused it, and the others are still written. */
  async #writeGroup(group: readonly DecodedWrite[]): Promise<void> {
    if (group.length > 1 && (await this.#writeTogether(group))) return this.#onWritten(group.length);
    await allEnded(group.map((write) => this.#writeOne(write).then(() => this.#onWritten(1))));
  }

  /** Resolves with false if it has written nothing. */
  async #writeTogether(group: readonly DecodedWrite[]): Promise<boolean> {
    const client = this.#client;
    const overwritten = group.flatMap(({ path, version }) => (version === undefined ? [] : path));
    if (
      overwritten.length > 0 &&
      (await readPresence(client, this.#reader, overwritten)).includes("ephemeral")
    )
      return false;
    return (await client.multi(group.map(operationOf)).catch(ignoreRefusal)) !== undefined;
  }

  async #writeOne({ path, data, acl, version, lifetime }: DecodedWrite): Promise<unknown> {
    if (version === undefined) return this.#client.create(path, { data, acl, ...lifetime });
    await rejectEphemeral(this.#client, path);
    return this.#client.set(path, data, { version });
  }
}

function commonAncestor(top: string, path: string): string {
  let ancestor = top;
  while (!isWithin(path, ancestor)) ancestor = parentOf(ancestor)!;
  return ancestor;
}

/** Comes just before an overwrite, because a version does not show that the znode was replaced since the plan. */
export async function rejectEphemeral(client: Client, path: string): Promise<void> {
  if ((await client.exists(path))?.ephemeralOwner.isZero() === false)
    throw new PostconditionError([path], "created the ephemeral znode");
}

export function decode(write: ImportWrite): DecodedWrite {
  const { path, acl, version, mode, ttlMs } = write;
  if (version === undefined && acl?.some(isMasked))
    throw new MisuseError(`the ACL for ${path} lacks a password hash and would lock that user out`);
  return {
    path,
    data: dataOf(write),
    acl: acl === undefined ? OPEN_ACL : aclFromEntries(acl),
    version,
    lifetime: mode === "ttl" ? { mode: "persistent-ttl", ttlMs: ttlMs! } : { ...(mode && { mode }) },
  };
}

export function operationOf({ path, data, acl, version, lifetime }: DecodedWrite): WriteOp {
  return version === undefined
    ? op.create(path, { data, acl, ...lifetime })
    : op.set(path, data, { version });
}

/** The size of a create inside a multi (client-protocol 3.3), without a TTL. An overwrite is smaller. */
export function createBytes({ path, data, acl }: DecodedWrite): number {
  const aclBytes = acl.reduce((sum, { id }) => sum + 12 + Buffer.byteLength(`${id.scheme}${id.id}`), 0);
  return 25 + Buffer.byteLength(path) + (data?.length ?? 0) + aclBytes;
}
