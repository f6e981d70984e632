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
  const given = CREATE.given(options, call);
  const fault = creationIssue(path, given.mode, given.ttlMs);
  if (fault !== undefined) throw misuse(call, "", fault);
  return given;
}

/** Copies the data for a create that may take several requests, because the caller could modify it in between. */
export function withOwnData(options: CreateOptions): CreateOptions {
  return { ...options, data: ownBytes(options.data) };
}

/** Builds the call for a create. `path` includes the chroot, and the options are already validated. */
export function createCall(path: string, given: CreateOptions): Call {
  const { op, flags } = createKind(given.mode);
  const call = new Call(op, path);
  call.data = dataBytes(given.data);
  call.acl = given.acl ?? OPEN_ACL;
  call.number = flags;
  call.ttlMs = given.ttlMs ?? 0;
  return call;
}
