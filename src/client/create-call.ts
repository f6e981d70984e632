import { misuse } from "../base/arguments/index.ts";
import { OPEN_ACL } from "./acl.ts";
import { CREATE, type CreateOptions } from "./call-options.ts";
import { dataBytes, ownBytes } from "./client-paths.ts";
import { createKind, creationIssue } from "./create-flags.ts";
import { Call } from "./machine/call.ts";

/** Validates the path and the options of a create, and returns the options. */
export function creationOptions(
  path: string,
  options: CreateOptions | undefined,
  call: string,
): CreateOptions {
  const provided = CREATE.validate(options, call);
  const fault = creationIssue(path, provided.mode, provided.ttlMs);
  if (fault !== undefined) throw misuse(call, "", fault);
  return provided;
}

/** Copies the data for a create that may take several requests, because the caller could modify it in between. */
export function withOwnData(options: CreateOptions): CreateOptions {
  return { ...options, data: ownBytes(options.data) };
}

/** Builds the call for a create. `path` includes the chroot, and the options are already validated. */
export function createCall(path: string, provided: CreateOptions): Call {
  const { op, flags } = createKind(provided.mode);
  const call = new Call(op, path);
  call.data = dataBytes(provided.data);
  call.acl = provided.acl ?? OPEN_ACL;
  call.number = flags;
  call.ttlMs = provided.ttlMs ?? 0;
  return call;
}
