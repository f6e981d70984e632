import type { Stat } from "../protocol/records/data.ts";
import type { CallOptions, CreateOptions, EnsureOptions, VersionOptions } from "./call-options.ts";
import type { ChildrenResult, CreateResult } from "./types.ts";

/** The single-request calls from which compound calls, such as `deleteAll`, are built. */
export interface BasicCalls {
  create(path: string, options: CreateOptions): Promise<CreateResult>;
  ensurePath(path: string, options: EnsureOptions): Promise<void>;
  delete(path: string, options: VersionOptions): Promise<void>;
  exists(path: string, options: CallOptions): Promise<Stat | null>;
  children(path: string, options: CallOptions): Promise<ChildrenResult>;
  sync(path: string, options: CallOptions): Promise<void>;
}
