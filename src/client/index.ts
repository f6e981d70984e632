/** `menagerie`: a client for Menagerie and Apache ZooKeeper servers. See docs/guides/client.md. */

export { InvalidDataError } from "../base/values/invalid-data-error.ts";
export type { SchemaIssue, SchemaResult, StandardSchema } from "../base/values/standard-schema.ts";
export type { Data } from "../protocol/argument-schemas.ts";
export { ErrorCode, type ErrorName } from "../protocol/error-code.ts";
export type { ChangeEvent } from "../protocol/feed.ts";
export { Int64 } from "../protocol/int64.ts";
export type { ACL, Stat } from "../protocol/records/data.ts";
export { type Zxid, zxidToHex } from "../protocol/zxid.ts";
export {
  CREATOR_ACL,
  type DigestAclOptions,
  digestAcl,
  formatAcl,
  formatPerms,
  OPEN_ACL,
  Perms,
  parseAcl,
  parsePerms,
  READ_ACL,
} from "./acl.ts";
export type {
  ChildrenPage,
  ChildrenWithDataResult,
  ChildWithData,
  CreateIfAbsentOptions,
  DeleteAllOptions,
  PageOptions,
} from "./bulk/bulk-options.ts";
export type {
  AclVersionOptions,
  BatchesOptions,
  CallOptions,
  CloseOptions,
  CreateMode,
  CreateOptions,
  DeleteOptions,
  EnsureOptions,
  PutOptions,
  ReadOptions,
  ReconfigOptions,
  VersionOptions,
  WatchableOptions,
  WatchMode,
  WatchOptions,
} from "./call-options.ts";
export type { CallEvent } from "./call-tracing.ts";
export { Client } from "./client.ts";
export { connect, connectLazily } from "./connect.ts";
export {
  type ConnectString,
  formatAddress,
  parseConnectString,
  type ServerAddress,
} from "./connect-string.ts";
export type { EnsembleConfig, EnsembleMember } from "./ensemble-config.ts";
export {
  AbortedError,
  AuthFailedError,
  ClosedError,
  ConnectionError,
  type ConnectionFailure,
  DeadlineError,
  KeeperError,
  MisuseError,
  type Outcome,
  SessionExpiredError,
  ZooKeeperError,
} from "./errors.ts";
export type { ChangesOptions } from "./feed/changes-options.ts";
export { FeedError } from "./feed/feed-error.ts";
export type { KerberosOptions } from "./kerberos-options.ts";
export type {
  ReadResult,
  ReadResults,
  ReadSuccess,
  WriteResult,
  WriteResults,
} from "./multi-op.ts";
export {
  type CheckOp,
  type ChildrenOp,
  type CreateOp,
  type CreateOpOptions,
  type DeleteOp,
  type GetOp,
  op,
  type ReadOp,
  type SetOp,
  type VersionOpOptions,
  type WriteOp,
} from "./operations.ts";
export type { AuthInfo, ClientLog, ConnectOptions, SaslOptions, TlsLoader, TlsOptions } from "./options.ts";
export type { RetryOptions } from "./retry-options.ts";
export type {
  AclResult,
  ChildrenResult,
  ClientState,
  CreateResult,
  GapEvent,
  GetResult,
  Identity,
  Session,
  WatchCallback,
  WatchEvent,
  WatchEventType,
  WatchKind,
} from "./types.ts";
export type { Updater, ValueResult } from "./values/value-calls.ts";
export type { GetJsonOptions, UpdateJsonOptions, UpdateOptions } from "./values/value-options.ts";
export { Watch } from "./watch.ts";
