// What one election link leaves to the next.

import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { Network } from "../../../../src/base/ports.ts";
import { encodeElectionFrame } from "../../../../src/protocol/election-wire.ts";
import { ElectionPeer } from "../../../../src/server/ensemble/election-peer.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { FakeNetLink } from "../../../support/core/fake-net-link.ts";
import { newNetwork } from "../../../support/servers/server-parts.ts";

const VOTE = Buffer.alloc(40, 1);
const ANNOUNCEMENT = Buffer.alloc(40, 2);
const framed = (...payloads: Uint8Array[]) =>
  Buffer.concat(payloads.map((each) => encodeElectionFrame(each)));

function dialling() {
  const [dial, received, warn] = [vi.fn<Network["dial"]>(() => () => {}), vi.fn(), vi.fn()];
  const peer = new ElectionPeer(1, {
    connectTimeoutMs: 5000,
    hasTcpKeepAlive: false,
    sid: 2,
    network: newNetwork({ dial }),
    timer: new VirtualClock(),
    log: { ...SILENT_LOG, warn },
    announcement: ANNOUNCEMENT,
    addressesOf: () => [{ host: "h1", port: 1 }],
    received,
    introduce() {},
    unreachable() {},
  });
  const connect = () => {
    const link = new FakeNetLink();
    link.handler = dial.mock.lastCall![1](link);
    return link;
  };
  peer.send(VOTE);
  return { peer, dial, received, warn, connect };
}

test("a broken link is dialed again once for each notification", () => {
  const { peer, dial, connect } = dialling();
  for (const dials of [2, 4, 6]) {
    connect().handler.closed("reset");
    connect().handler.closed("reset");
    expect(dial).toHaveBeenCalledTimes(dials);
    peer.send(VOTE);
  }
});

test("each link carries one announcement, and lasts while the peer replies", () => {
  const { peer, connect } = dialling();
  for (let links = 0; links < 2; links++) {
    const link = connect();
    for (let votes = 0; votes < 6; votes++) {
      link.handler.received(framed(VOTE));
      peer.send(VOTE);
    }
    expect(link.sent).toEqual(framed(VOTE, ANNOUNCEMENT, ...Array(6).fill(VOTE)));
    link.handler.closed("reset");
  }
});

test("the silence, late input and end of a replaced link do not affect its successor", () => {
  const { peer, connect, received } = dialling();
  const old = connect();
  for (let votes = 0; votes < 4; votes++) peer.send(VOTE);
  const link = connect();
  old.handler.received(framed(VOTE));
  old.handler.closed("destroyed");
  peer.send(VOTE);
  expect(link.sent).toEqual(framed(VOTE, VOTE));
  expect(received).not.toHaveBeenCalled();
});

test("a held notification follows each time that the link drains", () => {
  const { peer, connect } = dialling();
  const link = connect();
  link.takesAtOnce = false;
  for (let stalls = 0; stalls < 2; stalls++) {
    link.write(new Uint8Array(100_000));
    peer.send(VOTE);
    link.take();
    expect(link.bufferedBytes).toBe(framed(VOTE).length);
  }
});

test("each outage of the peer is logged once", () => {
  const { peer, dial, connect, warn } = dialling();
  for (const outages of [1, 2]) {
    for (let tries = 0; tries < 3; tries++) {
      dial.mock.lastCall![2]("refused");
      peer.send(VOTE);
    }
    expect(warn).toHaveBeenCalledTimes(outages);
    connect().handler.closed("reset");
  }
});

test("a link that never drained does not hold back the notifications of its successor", () => {
  const { peer, connect } = dialling();
  const stalled = () => {
    const link = Object.assign(connect(), { takesAtOnce: false });
    link.write(new Uint8Array(100_000));
    peer.send(VOTE);
    return link;
  };
  stalled().handler.closed("reset");
  const link = stalled();
  link.take();
  expect(link.bufferedBytes).toBe(framed(VOTE).length);
});
