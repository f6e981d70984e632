import type { ChildrenPage, PageOptions } from "../../client/bulk/bulk-options.ts";
import { REMOVE_SUBTREE } from "../../client/bulk/remove-subtree.ts";
import type {
  AclVersionOptions,
  BatchesOptions,
  CallOptions,
  CreateOptions,
  ReadOptions,
  ReconfigOptions,
  VersionOptions,
  WatchableOptions,
  WatchMode,
} from "../../client/call-options.ts";
import type { EnsembleConfig } from "../../client/ensemble-config.ts";
import type { WriteOp } from "../../client/operations.ts";
import type {
  AclResult,
  ChildrenResult,
  ClientState,
  CreateResult,
  GapEvent,
  GetResult,
  Identity,
  WatchEvent,
} from "../../client/types.ts";
import type { Data } from "../../protocol/argument-schemas.ts";
import type { ACL, Stat } from "../../protocol/records/data.ts";

/** A persistent watch. */
export interface ShellWatch extends AsyncIterable<WatchEvent | GapEvent> {
  on(callback: (event: WatchEvent | GapEvent) => void): () => void;
  close(): Promise<void>;
}

/** The subset of the public client that commands use. It is small enough for tests to fake. */
export interface CommandClient {
  readonly state: ClientState;
  create(path: string, options?: CreateOptions): Promise<CreateResult>;
  delete(path: string, options?: VersionOptions): Promise<void>;
  exists(path: string, options?: WatchableOptions): Promise<Stat | null>;
  get(path: string, options?: WatchableOptions): Promise<GetResult>;
  set(path: string, data: Data, options?: VersionOptions): Promise<Stat>;
  children(path: string, options?: WatchableOptions): Promise<ChildrenResult>;
  childrenPage?(path: string, options?: PageOptions): Promise<ChildrenPage>;
  getAcl(path: string, options?: ReadOptions): Promise<AclResult>;
  setAcl(path: string, acl: readonly ACL[], options?: AclVersionOptions): Promise<Stat>;
  sync(path: string, options?: CallOptions): Promise<unknown>;
  /** A null `auth` sends no credential at all, which servers reject. */
  addAuth(scheme: string, auth: string | Uint8Array | null): Promise<void>;
  whoAmI(options?: CallOptions): Promise<readonly Identity[]>;
  ephemerals(prefix?: string, options?: CallOptions): Promise<string[]>;
  countDescendants(path: string, options?: ReadOptions): Promise<number>;
  /** Splits operations into batches that each fit into a `multi`. */
  batches<T extends WriteOp>(operations: readonly T[], options?: BatchesOptions): Iterable<T[]>;
  /** Executes the operations atomically. */
  multi(ops: readonly WriteOp[], options?: CallOptions): Promise<unknown>;
  /** Deletes a subtree of up to `znodesMax` znodes in one request. Resolves with their number, or 0 if it cannot. */
  [REMOVE_SUBTREE](path: string, znodesMax: number): Promise<number>;
  config(options?: WatchableOptions): Promise<EnsembleConfig>;
  reconfig(request: ReconfigOptions): Promise<EnsembleConfig>;
  watch(
    path: string,
    options: { readonly mode: WatchMode; readonly signal?: AbortSignal },
  ): Promise<ShellWatch>;
}
