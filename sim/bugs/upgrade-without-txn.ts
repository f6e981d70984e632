import type { PeerMutation } from "../observe/peer-hooks.ts";

/** quorum-protocol 4.7: a server treats its local sessions as global without a createSession txn. */
export function upgradeWithoutTxn(): PeerMutation {
  return {
    ready(ready, { server }) {
      for (const session of server?.sessions.sessions() ?? [])
        if (session.isLocal) server?.sessions.upgrade(session, session.expiresAtMs - session.timeoutMs);
      return ready;
    },
  };
}
