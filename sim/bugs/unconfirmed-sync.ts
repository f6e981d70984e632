import { SyncRounds } from "../../src/core/zab/leader/sync-rounds.ts";
import { PacketType } from "../../src/core/zab/packets.ts";
import type { PeerInput } from "../../src/core/zab/peer-io.ts";
import { epochOf } from "../../src/protocol/zxid.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";
import { typeOf, zxidOf } from "./packet-bytes.ts";

/** S28: a leader replies to the syncs of its own clients immediately, as Apache's does. */
export function ownSyncsAtOnce(): () => void {
  const { request } = SyncRounds.prototype;
  SyncRounds.prototype.request = function (this: SyncRounds, origin) {
    if (typeof origin === "function") origin();
    else request.call(this, origin);
  };
  return () => {
    SyncRounds.prototype.request = request;
  };
}

/** S28: a leader replies to forwarded syncs without a quorum, by faking the replies to its confirmation rounds. */
export function syncWithoutQuorum(): PeerMutation {
  let replies: PeerInput[] = [];
  return {
    ready(ready) {
      for (const send of ready.sendNow) {
        if (send.kind !== "packet" || send.link < 0 || typeOf(send.bytes) !== PacketType.PING) continue;
        const packet = { type: PacketType.PING, zxid: zxidOf(send.bytes), data: null, authinfo: null };
        if (epochOf(packet.zxid) === 0) replies.push({ kind: "packet", link: send.link, packet });
      }
      return ready;
    },
    injected() {
      const inputs = replies;
      replies = [];
      return inputs;
    },
  };
}
