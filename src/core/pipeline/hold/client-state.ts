import type { Input } from "../../ready.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { WatchManager } from "../../watch/watch-manager.ts";
import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";

/** The clients of a member, as they pass from one role to the next (decision 45). */
export interface KeptClients {
  /** Each has its identities, its queue of pending requests and its inbox. */
  readonly connections: readonly Connection[];
  /** The sessions of those connections, and all local ones. */
  readonly sessions: readonly TrackedSession[];
  readonly watches: WatchManager;
  readonly offersBulkWrites: boolean;
  /** The host's reports that wait for the next role, oldest first. */
  readonly inputs: readonly Input[];
}

/** Takes the clients out of a context, which must not be used afterwards. */
export function exportClients(context: Context, inputs: readonly Input[]): KeptClients {
  const { connections, sessions, watchEvents, offersBulkWrites } = context;
  watchEvents.watches.deferred.fireAll();
  return {
    connections: [...connections.byId.values()],
    sessions: [...sessions.sessions()].filter(({ isLocal, connection }) => isLocal || connection !== 0),
    watches: watchEvents.watches,
    offersBulkWrites,
    inputs,
  };
}

/** Puts the clients into a context that was created with their watches. Their queued requests are not counted yet. */
export function importClients(context: Context, state: KeptClients): void {
  for (const session of state.sessions) context.sessions.adopt(session, context.turn.elapsedMs);
  for (const connection of state.connections) context.connections.adopt(connection);
}
