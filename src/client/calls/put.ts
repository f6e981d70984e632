import { type Data, znodeData, znodePath } from "../../protocol/argument-schemas.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { INSPECTIONS, inspectionIn } from "../../protocol/inspection.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { ACL, Stat } from "../../protocol/records/data.ts";
import { ZXID_NONE } from "../../protocol/zxid.ts";
import type { BasicCalls, CallContext } from "../call-context.ts";
import { type CallOptions, callOptionsOf, PUT, type PutOptions } from "../call-options.ts";
import { asCall } from "../call-site.ts";
import { ownBytes } from "../client-paths.ts";
import { KeeperError } from "../errors.ts";
import { op } from "../operations.ts";

/** Creates a znode or replaces its data, and starts again if another client creates or deletes it in between. */
export async function put(
  { client, dispatcher }: CallContext,
  method: string,
  path: string,
  data: Data,
  options: PutOptions | undefined,
): Promise<Stat> {
  znodePath.check(path, method, "path");
  znodeData.check(data, method, "data");
  const provided = dispatcher.shareDeadline(PUT.read(options, method));
  return asCall(method, path, write(client, path, ownBytes(data), provided));
}

async function write(client: BasicCalls, path: string, data: Data, options: PutOptions): Promise<Stat> {
  for (;;) {
    try {
      const stat = await replace(client, path, data, options);
      if (stat !== null) return stat;
    } catch (error) {
      if (isCode(error, "BADVERSION")) continue;
      if (!isCode(error, "NONODE")) throw error;
    }
    try {
      return (await client.create(path, { ...options, data })).stat;
    } catch (error) {
      if (!isCode(error, "NODEEXISTS")) throw error;
    }
  }
}

/**
 * Resolves with null if the znode is missing.
 * @param earlier the result of a write by this call, to a znode whose lifetime is not known yet
 */
async function replace(
  client: BasicCalls,
  path: string,
  data: Data,
  options: PutOptions,
  earlier?: Stat,
): Promise<Stat | null> {
  const { mode, acl } = options;
  const limits = (): CallOptions => callOptionsOf(options);
  if (mode === undefined) return client.set(path, data, limits());
  const stat = await client.exists(path, limits());
  if (stat === null) return null;
  const { version, ephemeralOwner: owner } = stat;
  const isKept =
    mode === "persistent"
      ? owner.isZero() && (await isPersistent(client, path, limits()))
      : client.session?.id.equals(owner) === true;
  if (isKept !== false) {
    // A second write could undo that of another client.
    if (earlier?.czxid === stat.czxid) return earlier;
    const written = await client.set(path, data, { ...limits(), version });
    // A znode that was created again can have the same version, and a new ACL can have hidden the lifetime.
    const isSame = written.czxid === stat.czxid && (isKept === true || written.aversion === stat.aversion);
    return isSame ? written : replace(client, path, data, options, written);
  }
  // Without an `acl`, the new znode must not be more open than the one that it replaces.
  const kept = acl ?? (await exactAcl(client, path, limits()));
  // Not every server returns a Stat from a create in a multi, but all do from a set.
  const results = await client.multi(
    [op.delete(path, { version }), op.create(path, { mode, acl: kept }), op.set(path, data)],
    limits(),
  );
  return (results as { readonly stat: Stat }[])[2]!.stat;
}

/** Without the admin permission, a caller sees `x` for each password hash. Such an entry would lock its user out. */
async function exactAcl(client: BasicCalls, path: string, options: CallOptions): Promise<readonly ACL[]> {
  const { acl } = await client.getAcl(path, options);
  if (!acl.some(({ id }) => id.scheme === "digest" && id.id?.endsWith(":x"))) return acl;
  const hint =
    "the znode must be replaced, and copying its ACL needs the admin permission: get that, or pass acl";
  throw new KeeperError({
    code: "NOAUTH",
    codeNumber: ErrorCode.NOAUTH,
    zxid: ZXID_NONE,
    path,
    op: "getACL",
    hint,
  });
}

/**
 * Whether a znode without an owner is neither a container nor a TTL znode, which a Stat does not show. Undefined if the
 * server does not tell, as Apache's do not. The znode then counts as persistent.
 */
async function isPersistent(
  client: BasicCalls,
  path: string,
  options: CallOptions,
): Promise<boolean | undefined> {
  const reply = await client.get(childOf(path, INSPECTIONS.znode), options).catch(ignoreCode("NONODE"));
  return reply && inspectionIn<"znode">(reply)?.mode === "persistent";
}
