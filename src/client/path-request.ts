import { OpCode } from "../protocol/opcode.ts";
import { ACL_VERSION, CALL, type CallOptions, READ, VERSION, WATCHABLE } from "./call-options.ts";
import type { WatchTableName } from "./machine/watch-registry.ts";

/** Describes a client method that sends one request for one path. */
export interface PathRequest {
  /** The method's name, for error messages. */
  readonly call: string;
  readonly op: number;
  /** Checks the options. */
  readonly takes: { validate(options: unknown, call: string): CallOptions };
  /** The table in which the `watch` option is registered, or null if the method has no such option. */
  readonly table: WatchTableName | null;
}

export const EXISTS: PathRequest = { call: "exists", op: OpCode.exists, takes: WATCHABLE, table: "exist" };
export const GET: PathRequest = { call: "get", op: OpCode.getData, takes: WATCHABLE, table: "data" };
export const CHILDREN: PathRequest = {
  call: "children",
  op: OpCode.getChildren2,
  takes: WATCHABLE,
  table: "child",
};
export const SET: PathRequest = { call: "set", op: OpCode.setData, takes: VERSION, table: null };
export const DELETE: PathRequest = { call: "delete", op: OpCode.delete, takes: VERSION, table: null };
export const GET_ACL: PathRequest = { call: "getAcl", op: OpCode.getACL, takes: READ, table: null };
export const SET_ACL: PathRequest = { call: "setAcl", op: OpCode.setACL, takes: ACL_VERSION, table: null };
export const SYNC: PathRequest = { call: "sync", op: OpCode.sync, takes: CALL, table: null };
export const CHECK_WATCHES: PathRequest = {
  call: "checkWatches",
  op: OpCode.checkWatches,
  takes: CALL,
  table: null,
};
export const COUNT: PathRequest = {
  call: "countDescendants",
  op: OpCode.getAllChildrenNumber,
  takes: READ,
  table: null,
};
