import { expect, it, test } from "vitest";
import { Outbox } from "../../../../src/core/pipeline/replies/outbox.ts";
import { encodeAck, encodeAckEpoch } from "../../../../src/core/zab/packets.ts";
import { PeerOutbox } from "../../../../src/core/zab/peer-outbox.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";

const ready = () => new Outbox().take();
const zxid = (value: number) => value as Zxid;

it("of a turn's cumulative ACKs only the last is sent, in its position", () => {
  const out = new PeerOutbox();
  out.acknowledgeUpTo(-1, zxid(1));
  out.acknowledgeUpTo(-1, zxid(2));
  out.sendDurable(-1, encodeAckEpoch(zxid(2), 1));
  out.acknowledgeUpTo(-1, zxid(3));
  out.acknowledgeUpTo(-2, zxid(4));
  expect(out.take(ready()).sendAfterPersist).toEqual([
    { link: -1, bytes: encodeAck(zxid(2)) },
    { link: -1, bytes: encodeAckEpoch(zxid(2), 1) },
    { link: -1, bytes: encodeAck(zxid(3)) },
    { link: -2, bytes: encodeAck(zxid(4)) },
  ]);
  expect(out.take(ready()).sendAfterPersist).toEqual([]);
});

test("a turn ends all its election links, and sends only the notifications after the forgotten ones", () => {
  const outbox = new PeerOutbox();
  const idle = outbox.take(ready());
  for (const to of [2, 3]) {
    outbox.forgetNotifications();
    outbox.notify([{ to, payload: new Uint8Array(0) }]);
    outbox.endElectionLink(to, "a test");
  }
  expect(outbox.take(ready())).toMatchObject({
    notify: [{ to: 3 }],
    forgetsNotifications: true,
    endElectionLinks: [{ peer: 2 }, { peer: 3 }],
  });
  expect(outbox.take(ready())).toEqual(idle);
});
