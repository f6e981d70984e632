import type { LogEntry } from "../../src/core/ready.ts";
import type { PeerInput } from "../../src/core/zab/peer-io.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";

/**
 * ZOOKEEPER-4712, -4541, -4502: a server changes role without waiting for pending log writes. The old role's last
 * record is then logged among the records of the next role.
 */
export function stoppedRoleAppends(): PeerMutation {
  let late: LogEntry | undefined;
  let wasServing = false;
  let reported: PeerInput[] = [];
  return {
    ready(ready, peer) {
      const hasEnded = wasServing && !peer.isServing;
      wasServing = peer.isServing;
      const last = ready.append.at(-1);
      if (hasEnded && last !== undefined && late === undefined) {
        late = last;
        reported.push({ kind: "persisted", zxid: last.zxid });
        return { ...ready, append: ready.append.slice(0, -1) };
      }
      if (late === undefined || !peer.isServing || last === undefined) return ready;
      const append = [...ready.append, late];
      late = undefined;
      return { ...ready, append };
    },
    injected() {
      const inputs = reported;
      reported = [];
      return inputs;
    },
  };
}
