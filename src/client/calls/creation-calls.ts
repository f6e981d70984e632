import { misuse } from "../../base/arguments/index.ts";
import { encodeJson } from "../../base/values/codecs.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import { isCode } from "../../protocol/is-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { parentOf } from "../../protocol/path.ts";
import { OPEN_ACL } from "../acl.ts";
import { type CreateIfAbsentOptions, IF_ABSENT } from "../bulk/bulk-options.ts";
import { NOT_OFFERED } from "../bulk/server-offer.ts";
import type { BasicCalls, CallContext } from "../call-context.ts";
import { CREATE, type CreateOptions, callOptionsOf, ENSURE, type EnsureOptions } from "../call-options.ts";
import { asCall } from "../call-site.ts";
import { dataBytes, ownBytes, withChroot } from "../client-paths.ts";
import { createKind, creationIssue, serverPathOfCreate } from "../create-flags.ts";
import { Call } from "../machine/call.ts";
import type { CreateResult } from "../types.ts";
import { createProtected, randomGuid } from "./protected-create.ts";

/** @param method the client's method that errors name */
export function create(
  context: CallContext,
  method: string,
  path: string,
  options: CreateOptions | undefined,
): Promise<CreateResult> {
  const { client, dispatcher, ports } = context;
  try {
    const provided = creationOptions(path, options, method);
    if (provided.parents === true) return createWithParents(context, method, path, provided);
    if (provided.protection !== undefined)
      return createProtected(
        client,
        randomGuid(ports.rng),
        path,
        dispatcher.shareDeadline(withOwnData(provided)),
      );
    const call = createCall(serverPathOfCreate(dispatcher.chroot, path, provided.mode), provided);
    call.method = method;
    return dispatcher.submit(call, provided);
  } catch (error) {
    return Promise.reject(error);
  }
}

export function createJson(
  context: CallContext,
  path: string,
  value: unknown,
  options: CreateOptions | undefined,
): Promise<CreateResult> {
  try {
    const provided = creationOptions(path, options, "createJson");
    if (provided.data !== undefined)
      throw misuse("createJson", "", {
        at: "",
        problem: 'has no option "data": it stores its second argument',
      });
    return create(context, "createJson", path, { ...provided, data: encodeJson(value, "createJson") });
  } catch (error) {
    return Promise.reject(error);
  }
}

export async function createAll(
  context: CallContext,
  path: string,
  options: CreateOptions | undefined,
): Promise<CreateResult> {
  return createWithParents(context, "createAll", path, creationOptions(path, options, "createAll"));
}

function createWithParents(
  { client, dispatcher }: CallContext,
  method: string,
  path: string,
  options: CreateOptions,
): Promise<CreateResult> {
  const provided = dispatcher.shareDeadline(withOwnData({ ...options, parents: false }));
  const created = withParents(client, path, provided, () => client.create(path, provided));
  return asCall(method, path, created);
}

export async function createIfAbsent(
  context: CallContext,
  path: string,
  options: CreateIfAbsentOptions | undefined,
): Promise<void> {
  znodePath.check(path, "createIfAbsent", "path");
  const provided = context.dispatcher.shareDeadline(IF_ABSENT.read(options, "createIfAbsent"));
  const { client, offer } = context;
  const attempt = (): Promise<void> => ensureZnode(context, withChroot(client.chroot, path), provided);
  const created = provided.parents === true ? withParents(client, path, provided, attempt) : attempt();
  offer.prefetch();
  return asCall("createIfAbsent", path, created);
}

export async function ensurePath(
  context: CallContext,
  path: string,
  options: EnsureOptions | undefined,
): Promise<void> {
  znodePath.check(path, "ensurePath", "path");
  const provided = context.dispatcher.shareDeadline(ENSURE.read(options, "ensurePath"));
  await asCall(
    "ensurePath",
    path,
    ensureAncestry(context, withChroot(context.client.chroot, path), provided),
  );
}

/**
 * Creates a znode unless it exists. It does not wait to learn what the server offers, so the call keeps its place among
 * the application's other calls. `serverPath` includes the chroot.
 */
function ensureZnode(
  { dispatcher, offer }: CallContext,
  serverPath: string,
  options: CreateOptions,
): Promise<void> {
  return dispatcher.retries.run("idempotent", withOwnData(options), async (limits) => {
    const plain = createCall(serverPath, limits);
    if (offer.has(OpCode.createIfNotExists)) {
      const { data, acl, number } = plain;
      const call = new Call(OpCode.createIfNotExists, serverPath, { data, acl, number });
      if ((await offer.submit(call, limits)) !== NOT_OFFERED) return;
    }
    try {
      await dispatcher.submit(plain, limits);
    } catch (error) {
      if (!isCode(error, "NODEEXISTS")) throw error;
    }
  });
}

/** Creates `serverPath` and its missing ancestors, even while another client deletes them. */
async function ensureAncestry(
  context: CallContext,
  serverPath: string,
  options: EnsureOptions,
): Promise<void> {
  const missing = serverPath === "/" ? [] : [serverPath];
  for (let at = missing.at(-1); at !== undefined; at = missing.at(-1)) {
    try {
      await ensureZnode(context, at, options);
      missing.pop();
    } catch (error) {
      const parent = parentOf(at);
      if (!isCode(error, "NONODE") || parent === undefined || parent === "/") throw error;
      missing.push(parent);
    }
  }
}

/** Calls `attempt`, and again after creating the ancestors of `path` if they are missing. */
async function withParents<T>(
  client: BasicCalls,
  path: string,
  options: EnsureOptions,
  attempt: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const parent = parentOf(path);
      if (!isCode(error, "NONODE") || parent === undefined) throw error;
      await client.ensurePath(parent, { ...callOptionsOf(options), acl: options.acl });
    }
  }
}

/** Validates the path and the options of a create, and returns the options. */
function creationOptions(path: string, options: CreateOptions | undefined, call: string): CreateOptions {
  const provided = CREATE.validate(options, call);
  const fault = creationIssue(path, provided.mode, provided.ttlMs);
  if (fault !== undefined) throw misuse(call, "", fault);
  return provided;
}

/** Copies the data for a create that may take several requests, because the caller could modify it in between. */
function withOwnData(options: CreateOptions): CreateOptions {
  return { ...options, data: ownBytes(options.data) };
}

/** Builds the call for a create. `path` includes the chroot, and the options are already validated. */
function createCall(path: string, provided: CreateOptions): Call {
  const { op, flags } = createKind(provided.mode);
  const call = new Call(op, path);
  call.data = dataBytes(provided.data);
  call.acl = provided.acl ?? OPEN_ACL;
  call.number = flags;
  call.ttlMs = provided.ttlMs ?? 0;
  return call;
}
