import { useRef } from "preact/hooks";
import { PATHS_MAX } from "../../src/dashboard/shared/api.ts";
import { call } from "./api.ts";
import { usePoll } from "./use-poll.ts";

/** A client gets its name when it registers, so known labels are read again in every fifth poll. */
const REFRESH_POLLS = 5;

/** The names and addresses of sessions, as far as they are known. A label is kept after its session has ended. */
export function useAddresses(
  sessions: readonly (string | null | undefined)[],
): Readonly<Record<string, string>> {
  const ids = [...new Set(sessions.filter((id) => typeof id === "string"))];
  const polls = useRef(0);
  const load = async (known: Readonly<Record<string, string>> = {}) => {
    const kept = Object.fromEntries(Object.entries(known).filter(([id]) => ids.includes(id)));
    const isRefresh = ++polls.current % REFRESH_POLLS === 0;
    const unknown = ids.filter((id) => isRefresh || !(id in kept)).slice(0, PATHS_MAX);
    return unknown.length === 0 ? kept : { ...kept, ...(await call("addresses", { ids: unknown })) };
  };
  return usePoll(load, 3000, [ids.length > 0]).value ?? {};
}
