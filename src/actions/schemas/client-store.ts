import type { Client } from "../../client/index.ts";
import { absence } from "../walk/paced-walk.ts";
import type { SchemaStore } from "./schema-store.ts";

/** Reads through a client. It works on Apache's servers too. */
export function clientStore(client: Client): SchemaStore {
  return {
    async read(paths) {
      // Unlike that of `get`, the NONODE of `exists` does not count as a failed request in the servers' metrics.
      if (paths.length === 1 && (await client.exists(paths[0]!).catch(absence)) === null) return ["missing"];
      return (await client.getMany(paths)).map((result) => {
        if (result.isOk) return result.data ?? new Uint8Array(0);
        return absence(result.error) === "NONODE" ? "missing" : "unreadable";
      });
    },
    async names(path, countMax) {
      const stat = await client.exists(path).catch(absence);
      if (stat === null || stat === "NONODE") return [];
      if (stat === "NOAUTH" || stat.numChildren > countMax) return undefined;
      const listing = await client.children(path).catch(absence);
      return typeof listing === "string" ? undefined : listing.children;
    },
  };
}
