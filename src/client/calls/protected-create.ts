import { Buffer } from "node:buffer";
import type { Rng } from "../../base/ports.ts";
import { childOf, nameOf, parentOf } from "../../protocol/path.ts";
import type { BasicCalls } from "../call-context.ts";
import { type CallOptions, type CreateOptions, callOptionsOf } from "../call-options.ts";
import {
  AbortedError,
  DeadlineError,
  isConnectionLost,
  isWorthRereading,
  MisuseError,
  ZooKeeperError,
} from "../errors.ts";
import type { CreateResult } from "../types.ts";

/** The start of Curator's prefix for protected names, `_c_<guid>-`. */
const PREFIX = "_c_";

/** A random UUID (version 4). */
export function randomGuid(rng: Rng): string {
  const bytes = rng.bytes(16);
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return Buffer.from(bytes)
    .toString("hex")
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/**
 * Creates a znode exactly once, even if the connection breaks. The name contains a GUID, so after a connection loss the
 * client can look for the znode and retry only if it is missing. Retrying stops if the session expires, because an
 * ephemeral znode would then belong to a different session.
 */
export async function createProtected(
  client: BasicCalls,
  guid: string,
  path: string,
  options: CreateOptions,
): Promise<CreateResult> {
  const parent = parentOf(path);
  if (parent === undefined)
    throw new MisuseError(`${JSON.stringify(path)} cannot be created: it has no parent`);
  const prefix = `${PREFIX}${guid}-`;
  try {
    for (;;) {
      const { protection: _, ...plain } = options;
      try {
        return await client.create(childOf(parent, prefix + nameOf(path)), plain);
      } catch (error) {
        if (!isConnectionLost(error)) throw error;
      }
      const found = await findCreated(client, parent, prefix, options);
      if (found !== undefined) return found;
    }
  } catch (error) {
    // The caller never learns the name, so an ephemeral would block a lock or an election until the session ends.
    const mayExist =
      (error instanceof AbortedError || error instanceof DeadlineError) && error.outcome === "unknown";
    if (mayExist && options.mode?.startsWith("ephemeral"))
      removeCreated(client, parent, prefix).catch(() => {});
    throw error;
  }
}

async function removeCreated(client: BasicCalls, parent: string, prefix: string): Promise<void> {
  const unlimited = { deadlineMs: Number.POSITIVE_INFINITY };
  const found = await findCreated(client, parent, prefix, unlimited);
  while (found !== undefined) {
    try {
      return await client.delete(found.path, unlimited);
    } catch (error) {
      if (!isConnectionLost(error)) throw error;
    }
  }
}

async function findCreated(
  client: BasicCalls,
  parent: string,
  prefix: string,
  options: CallOptions,
): Promise<CreateResult | undefined> {
  const call = (): CallOptions => callOptionsOf(options);
  for (;;) {
    try {
      // Sync first, because the new server may not yet have applied a create that the previous server accepted.
      await client.sync(parent, call());
      const { children } = await client.children(parent, call());
      const name = children.find((child) => child.startsWith(prefix));
      if (name === undefined) return undefined;
      const path = childOf(parent, name);
      const stat = await client.exists(path, call());
      return stat === null ? undefined : { path, stat, zxid: stat.czxid };
    } catch (error) {
      // The caller needs the outcome of the create, which is still unknown, rather than that of this lookup.
      if (!isWorthRereading(error))
        throw error instanceof ZooKeeperError ? error.withOutcome("unknown") : error;
    }
  }
}
