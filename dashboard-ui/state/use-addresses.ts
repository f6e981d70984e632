import { PATHS_MAX } from "../../src/dashboard/shared/api.ts";
import { call } from "./api.ts";
import { usePoll } from "./use-poll.ts";

/** The client addresses of sessions, as far as they are known. An address is kept after its session has ended. */
export function useAddresses(
  sessions: readonly (string | null | undefined)[],
): Readonly<Record<string, string>> {
  const ids = [...new Set(sessions.filter((id) => typeof id === "string"))];
  const load = async (known: Readonly<Record<string, string>> = {}) => {
    const kept = Object.fromEntries(Object.entries(known).filter(([id]) => ids.includes(id)));
    const unknown = ids.filter((id) => !(id in kept)).slice(0, PATHS_MAX);
    return unknown.length === 0 ? kept : { ...kept, ...(await call("addresses", { ids: unknown })) };
  };
  return usePoll(load, 3000, [ids.length > 0]).value ?? {};
}
