import { REMOVE_SUBTREE } from "../../client/bulk/remove-subtree.ts";
import { AuthFailedError, ConnectionError, DeadlineError } from "../../client/errors.ts";
import { commandError } from "../shell/output/error-text.ts";
import type { CommandClient } from "./command-client.ts";
import type { ShellConnection } from "./connection.ts";

/** The methods that need a connection. `addAuth` is not listed, because credentials can wait for the next one. */
const CALLS = [
  "create",
  "delete",
  "exists",
  "get",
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
  REMOVE_SUBTREE,
  "config",
  "reconfig",
  "watch",
] as const satisfies readonly (keyof CommandClient)[];

/**
 * Wraps the client so that each call first waits for a connection, and fails if no server can be reached. The plain
 * client would queue the call instead. A shell user needs a prompt error, and a failed command must not run later.
 */
export function guardedClient(
  connection: ShellConnection,
  timeoutMs: number,
  signal: AbortSignal,
): CommandClient {
  const guarded: Record<string | symbol, unknown> = {
    batches: (...args: Parameters<CommandClient["batches"]>) => connection.client.batches(...args),
    addAuth: (scheme: string, auth: string | null) => connection.client.addAuth(scheme, auth),
  };
  for (const name of CALLS) {
    guarded[name] = async (...args: unknown[]) => {
      const path = typeof args[0] === "string" && args[0].startsWith("/") ? args[0] : undefined;
      await connection.ready(timeoutMs, path, signal);
      try {
        const call = connection.client[name] as (...all: unknown[]) => Promise<unknown>;
        return await call.apply(connection.client, args);
      } catch (error) {
        if (error instanceof ConnectionError || error instanceof DeadlineError)
          throw connection.lossError(path, error.message);
        // An AuthFailedError has no path, so add the path of this call.
        throw error instanceof AuthFailedError ? commandError(error, path) : error;
      }
    };
  }
  Object.defineProperty(guarded, "state", { get: () => connection.state });
  return guarded as unknown as CommandClient;
}
