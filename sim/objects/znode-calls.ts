import type { Client } from "../../src/client/client.ts";
import { KeeperError, MisuseError, ZooKeeperError } from "../../src/client/errors.ts";

/** A request as plain data. */
export interface ZnodeCall {
  readonly type: "create" | "set" | "delete" | "get" | "children";
  readonly path: string;
  readonly data?: string;
  readonly linearizable?: boolean;
  readonly version?: number;
  readonly mode?: "ephemeral" | "persistent-sequential";
}

/** The errors that carry information about the state of an object. */
const REJECTIONS = ["NONODE", "NODEEXISTS", "BADVERSION"] as const;

/** The result of a {@link ZnodeCall}. Any other failure is reduced to whether the request may have taken effect. */
export interface CallResult {
  readonly code: "OK" | (typeof REJECTIONS)[number] | "unknown" | "not-applied";
  readonly data?: string;
  readonly version?: number;
  readonly children?: readonly string[];
}

/** Sends a request. A failure that faults can cause is returned as a result, not thrown. */
export function send(client: Client, call: ZnodeCall): Promise<CallResult> {
  return perform(client, call).catch(failure);
}

async function perform(client: Client, call: ZnodeCall): Promise<CallResult> {
  const { type, path, data = "", version = -1, mode, linearizable = false } = call;
  if (type === "children")
    return { code: "OK", children: (await client.children(path, { linearizable })).children };
  if (type === "get") {
    const found = await client.get(path, { linearizable });
    return { code: "OK", data: Buffer.from(found.data ?? []).toString(), version: found.stat.version };
  }
  if (type === "create") await client.create(path, { data, mode: mode ?? "persistent" });
  else if (type === "set") await client.set(path, data, { version });
  else await client.delete(path);
  return { code: "OK" };
}

function failure(error: unknown): CallResult {
  if (!(error instanceof ZooKeeperError) || error instanceof MisuseError) throw error;
  return {
    code: REJECTIONS.find((code) => error instanceof KeeperError && error.code === code) ?? error.outcome,
  };
}
