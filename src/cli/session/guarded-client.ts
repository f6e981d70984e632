import type { Client } from "../../client/client.ts";
import { KeeperError } from "../../client/errors.ts";
import {
  DELETE_UNCHANGED,
  LIST_MANY,
  MULTI_IF_UNCHANGED,
  SCAN_CHILDREN,
} from "../../protocol/children-scan.ts";
import type { CommandConnection } from "./connection.ts";
import { callFailure } from "./failure.ts";

/** The methods that need a connection. `addAuth` is not listed, because credentials can wait for the next one. */
const CALLS: ReadonlySet<string | symbol> = new Set<keyof Client>([
  "create",
  "delete",
  "exists",
  "get",
  "getMany",
  "set",
  "children",
  "childrenPage",
  "getAcl",
  "setAcl",
  "sync",
  "whoAmI",
  "ephemerals",
  "countDescendants",
  "multi",
  "createAll",
  "deleteAll",
  "config",
  "reconfig",
  "watch",
  LIST_MANY,
  SCAN_CHILDREN,
  DELETE_UNCHANGED,
  MULTI_IF_UNCHANGED,
]);

/**
 * Wraps the client so that each call first waits for a connection, and fails if no server can be reached. The plain
 * client would queue the call instead. A user needs a prompt error, and a failed command must not run later.
 */
export function guardedClient(connection: CommandConnection, timeoutMs: number, signal: AbortSignal): Client {
  return new Proxy(connection.client, {
    get(client, name) {
      const member: unknown = Reflect.get(client, name);
      if (typeof member !== "function") return member;
      if (!CALLS.has(name)) return member.bind(client);
      return async (...args: unknown[]) => {
        const path = typeof args[0] === "string" && args[0].startsWith("/") ? args[0] : undefined;
        await connection.ready(timeoutMs, path, signal);
        try {
          return await member.apply(client, args);
        } catch (error) {
          // Only a KeeperError knows its path.
          throw error instanceof KeeperError ? error : (callFailure(error, path) ?? error);
        }
      };
    },
  });
}
