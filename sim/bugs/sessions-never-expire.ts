import type { PeerMutation } from "../observe/peer-hooks.ts";

/** L5: the leader keeps resetting the session timeouts, so the sessions of dead clients never expire. */
export function sessionsNeverExpire(): PeerMutation {
  return {
    ready(ready, { server, state }) {
      if (state !== "leading") return ready;
      for (const session of server?.sessions.sessions() ?? [])
        if (!session.isLocal) server?.sessions.touch(session, session.expiresAtMs);
      return ready;
    },
  };
}
