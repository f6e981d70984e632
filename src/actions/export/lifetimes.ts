// Finds out which znodes are containers or have a TTL. Apache's servers do not reveal that, so theirs look persistent.

import type { Client, GetResult } from "../../client/index.ts";
import { INSPECTIONS, inspectionIn, type ZnodeInspection } from "../../protocol/inspection.ts";
import { childOf } from "../../protocol/path.ts";
import { inspect } from "../inspect.ts";
import { absence } from "../walk/paced-walk.ts";
import type { Lifetime } from "./export-format.ts";

/** The calls that reveal lifetimes. */
export interface LifetimeSource extends Pick<Client, "getMany"> {
  get(path: string): Promise<GetResult>;
  /** For a source that is no server, and so cannot be asked with an inspection. */
  lifetimeOf?(path: string): Lifetime;
}

export type LifetimeReader = (paths: readonly string[]) => Promise<readonly Lifetime[]>;

/** The lifetime of one znode. */
export async function lifetimeOf(source: LifetimeSource, path: string): Promise<Lifetime> {
  return source.lifetimeOf?.(path) ?? lifetimeIn(await inspect(source, "znode", path));
}

/** Returns a function for many znodes below `root`. */
export async function lifetimeReader(source: LifetimeSource, root: string): Promise<LifetimeReader> {
  if (source.lifetimeOf !== undefined || (await inspect(source, "znode", root)) === undefined)
    return async (paths) => paths.map((path) => source.lifetimeOf?.(path) ?? {});
  return async (paths) =>
    (await source.getMany(paths.map((path) => childOf(path, INSPECTIONS.znode)))).map((reply) => {
      if (reply.isOk) return lifetimeIn(inspectionIn<"znode">(reply));
      // The read of its data reports a znode that is gone or unreadable. Any other error is thrown.
      absence(reply.error);
      return {};
    });
}

export function lifetimeIn({ mode, ttlMs }: Partial<ZnodeInspection> = {}): Lifetime {
  if (mode === "persistent-ttl") return { mode: "ttl", ttlMs };
  return mode === "container" ? { mode } : {};
}
