import type { Data } from "../protocol/argument-schemas.ts";
import type { Stat } from "../protocol/records/data.ts";
import type { ServerOffer } from "./bulk/server-offer.ts";
import type { CallDispatcher } from "./call-dispatcher.ts";
import type { CallOptions, CreateOptions, EnsureOptions, VersionOptions } from "./call-options.ts";
import type { ClientPorts } from "./client-ports.ts";
import type { WriteOp } from "./operations.ts";
import type { ResolvedOptions } from "./options.ts";
import type { AclResult, ChildrenResult, CreateResult, GetResult, Session } from "./types.ts";
import type { UpdateTurns } from "./values/update-turns.ts";

/** The members of a client from which compound calls, such as `deleteAll`, are built. */
export interface BasicCalls {
  readonly chroot: string;
  readonly session: Session | undefined;
  create(path: string, options: CreateOptions): Promise<CreateResult>;
  ensurePath(path: string, options: EnsureOptions): Promise<void>;
  set(path: string, data: Data, options: VersionOptions): Promise<Stat>;
  delete(path: string, options: VersionOptions): Promise<void>;
  multi(operations: readonly WriteOp[], options: CallOptions): Promise<unknown>;
  exists(path: string, options: CallOptions): Promise<Stat | null>;
  get(path: string, options: CallOptions): Promise<GetResult>;
  getAcl(path: string, options: CallOptions): Promise<AclResult>;
  children(path: string, options: CallOptions): Promise<ChildrenResult>;
  sync(path: string, options: CallOptions): Promise<void>;
}

/** What the calls of a client or a view work with. `Client` documents each call. */
export interface CallContext {
  readonly client: BasicCalls;
  readonly dispatcher: CallDispatcher;
  readonly offer: ServerOffer;
  readonly ports: ClientPorts;
  readonly updates: UpdateTurns;
  readonly settings: ResolvedOptions;
}
