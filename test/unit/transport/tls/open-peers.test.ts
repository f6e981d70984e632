import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { describe, expect, test } from "vitest";
import { OpenPeers } from "../../../../src/transport/tls/open-peers.ts";
import { RevocationList } from "../../../../src/transport/tls/revocation-status.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { TestCa } from "../../../support/security/test-ca.ts";
import { idleTlsSocket } from "../../../support/transport/transport-parts.ts";

const [kept, old] = [new TestCa("Kept"), new TestCa("Old")];
const [good, alice, bob] = [kept.issue("alice"), old.issue("alice"), old.issue("bob")];
const trustOf = (cas: TestCa[], ...lists: string[]) => ({
  anchors: cas.map(({ pem }) => new X509Certificate(pem)),
  revocationLists: lists.map((pem) => new RevocationList(pem)),
  allowsWeakCertificates: false,
});

function connect(peers: OpenPeers, store: string): TLSSocket {
  const certificate = new X509Certificate(store).toLegacyObject();
  const socket = idleTlsSocket({ getPeerCertificate: () => certificate });
  peers.add(socket, certificate, trustOf([kept, old]));
  return socket;
}

const retire = (peers: OpenPeers) => peers.closeRetired(trustOf([old]).anchors, trustOf([kept]));
const revoke = (peers: OpenPeers) =>
  peers.closeRevoked(
    trustOf([kept, old], kept.revocationList([]), old.revocationList([alice]), old.revocationList([bob])),
  );

describe.each([
  ["a revocation", revoke],
  ["the removal of a CA", retire],
] as const)("%s", (_, close) => {
  test("closes every connection of its certificates, also after one of them has ended", async () => {
    const peers = new OpenPeers();
    const sockets = [good, alice, alice, alice, bob, good].map((store) => connect(peers, store));
    sockets[2]!.destroy();
    await nextTurn();
    expect(await close(peers)).toHaveLength(2);
    expect(sockets.map(({ destroyed }) => destroyed)).toEqual([false, true, true, true, true, false]);
    await nextTurn();
    expect(await close(peers)).toEqual([]);
  });
});

test("a peer that leaves during the removal of a CA does not spare the later ones", async () => {
  const peers = new OpenPeers();
  const [first, second] = [connect(peers, alice), connect(peers, bob)];
  const closed = retire(peers);
  first.destroy();
  expect(await closed).toHaveLength(1);
  expect(second.destroyed).toBe(true);
});

test("a list of another CA with the same name closes nothing", () => {
  const [peers, twin] = [new OpenPeers(), new TestCa("Old")];
  connect(peers, alice);
  expect(peers.closeRevoked(trustOf([twin, old], twin.revocationList([alice])))).toEqual([]);
});
