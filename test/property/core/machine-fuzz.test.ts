import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { BulkMultiOp } from "../../../src/protocol/bulk-multi.ts";
import { MULTI_HEADER_BYTES } from "../../../src/protocol/multi.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { int, ustring } from "../../../src/protocol/record.ts";
import type { ACL } from "../../../src/protocol/records/data.ts";
import { ANY_STAT, bulkMulti, createOp } from "../../support/core/bulk-requests.ts";
import { bytes, text, zk } from "../../support/core/core-client.ts";
import { CoreHarness, connectPayload, encode, type HarnessClient } from "../../support/core/core-harness.ts";
import { clientExchanges } from "../../support/data/vectors.ts";

/**
 * For arbitrary frames: nothing throws (the machine checks its own invariants in every step), replies are complete
 * frames, and a session whose znodes others cannot access keeps its data, its ephemeral and its connection.
 */

const OWN_ACL: readonly ACL[] = [{ perms: 31, id: { scheme: "auth", id: "" } }];

/** Longer than all steps of a run together, so that the bystander needs no ping meanwhile. */
const TIMEOUT_MAX_MS = 200_000;

const OPCODES = Object.values(OpCode);

/** Requests that a real client sent, as a basis for mutation. */
const RECORDED: readonly Buffer[] = clientExchanges().flatMap((exchange) =>
  exchange.frames.filter((frame) => frame.from === "client").map((frame) => frame.payload),
);

const header = (xid: number, type: number): Uint8Array => encode(int, xid, int, type);
const joined = (...parts: Uint8Array[]): Uint8Array => Buffer.concat(parts);

const rawFrame = fc.uint8Array({ maxLength: 200, size: "max" });
const knownOpcode = fc
  .tuple(fc.integer(), fc.constantFrom(...OPCODES), fc.uint8Array({ maxLength: 120, size: "max" }))
  .map(([xid, type, body]) => joined(header(xid, type), body));
const someOpcode = fc
  .tuple(fc.integer(), fc.integer({ min: -20, max: 120 }), fc.uint8Array({ maxLength: 60, size: "max" }))
  .map(([xid, type, body]) => joined(header(xid, type), body));
const withPath = fc
  .tuple(
    fc.constantFrom(...OPCODES),
    fc.string({ maxLength: 12 }),
    fc.uint8Array({ maxLength: 60, size: "max" }),
  )
  .map(([type, path, rest]) => joined(header(1, type), encode(ustring, `/${path}`), rest));
const corrupted = fc
  .tuple(fc.constantFrom(...RECORDED), fc.nat(), fc.integer({ min: 0, max: 255 }), fc.nat())
  .map(([frame, at, value, cut]) => {
    const bytes = Buffer.from(frame);
    bytes[at % bytes.length] = value;
    return bytes.subarray(0, bytes.length - (cut % 3 === 0 ? cut % bytes.length : 0));
  });

/** Well-formed bulk operations on the bystander's znodes and on others, alone or in a multi, intact or corrupted. */
const bulkOp = fc
  .tuple(
    fc.constantFrom("/", "/mine", "/mine/e", "/x", "/x/y", "/zookeeper"),
    fc.constantFrom(-1, 0, 1, 1000),
  )
  .chain(([path, number]) =>
    fc.constantFrom<BulkMultiOp>(
      createOp(path, OpCode.createIfNotExists),
      { type: OpCode.removeRecursive, path, limit: number },
      { type: OpCode.tryRemove, path, version: number },
      { type: OpCode.checkNotExists, path, version: number },
      { type: OpCode.checkStat, path, version: number, stat: ANY_STAT },
      { type: OpCode.filteredList, path, watch: true, filter: number },
      { type: OpCode.listWithData, path, watch: true, filter: 0, withStat: true, withData: true },
      { type: OpCode.listRecursive, path, limit: number },
    ),
  );
const wholeBulk = fc.oneof(
  bulkOp.map((op) =>
    joined(header(1, op.type), bulkMulti([op]).subarray(MULTI_HEADER_BYTES, -MULTI_HEADER_BYTES)),
  ),
  fc
    .tuple(fc.constantFrom(OpCode.multi, OpCode.multiRead), fc.array(bulkOp, { maxLength: 3 }))
    .map(([type, ops]) => joined(header(1, type), bulkMulti(ops))),
  fc.constant(joined(header(1, OpCode.getData), encode(ustring, "/keeper/feature_flags"), Uint8Array.of(0))),
);
const bulk = fc.oneof(
  wholeBulk,
  fc
    .tuple(wholeBulk, fc.nat(), fc.nat(255))
    .map(([whole, at, value]) =>
      Uint8Array.from(whole).fill(value, at % whole.length, (at % whole.length) + 1),
    ),
);

const frame: fc.Arbitrary<Uint8Array> = fc.oneof(
  rawFrame,
  knownOpcode,
  someOpcode,
  withPath,
  corrupted,
  bulk,
);

type Step =
  | { readonly kind: "frame"; readonly from: number; readonly bytes: Uint8Array }
  | { readonly kind: "open"; readonly from: number; readonly connects: boolean }
  | { readonly kind: "drop"; readonly from: number }
  | { readonly kind: "persist"; readonly count: number }
  | { readonly kind: "time"; readonly ms: number };

const from = fc.nat(2);
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 10, arbitrary: fc.record({ kind: fc.constant("frame" as const), from, bytes: frame }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("open" as const), from, connects: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("drop" as const), from }) },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant("persist" as const), count: fc.integer({ min: 1, max: 9 }) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant("time" as const), ms: fc.constantFrom(10, 900, 3000) }),
  },
);

class Attack {
  readonly harness = new CoreHarness({
    server: {
      tickTimeMs: 1000,
      hasExtendedTypes: true,
      timeoutMaxMs: TIMEOUT_MAX_MS,
      enforcesQuota: true,
      hasKeeperDiscovery: true,
    },
  });
  readonly bystander: HarnessClient;
  readonly attackers: (HarnessClient | undefined)[] = [];

  constructor() {
    this.bystander = this.harness.connect(TIMEOUT_MAX_MS);
    const { bystander } = this;
    bystander.call(OpCode.auth, encode(int, 0, ustring, "digest", ustring, "owner:secret"), -4);
    zk.created(bystander, "/mine", { data: bytes("precious"), acl: OWN_ACL });
    zk.created(bystander, "/mine/e", { data: bytes("alive"), acl: OWN_ACL, flags: 1 });
    // DELETE permission on the parent would be enough to delete /mine.
    expect(
      zk.setAcl(bystander, "/", [{ perms: 31 & ~(8 | 16), id: { scheme: "world", id: "anyone" } }]),
    ).toBe(0);
    this.harness.autoPersist = false;
  }

  run(step: Step): void {
    const { harness } = this;
    switch (step.kind) {
      case "open": {
        const client = harness.open();
        this.attackers[step.from] = client;
        if (step.connects) client.send(connectPayload({ timeoutMs: 20_000 }));
        break;
      }
      case "frame": {
        const client = this.attackers[step.from];
        if (client !== undefined) client.send(step.bytes);
        break;
      }
      case "drop": {
        const client = this.attackers[step.from];
        if (client !== undefined) harness.drop(client.id);
        this.attackers[step.from] = undefined;
        break;
      }
      case "persist":
        harness.persist(step.count);
        break;
      case "time":
        harness.advance(step.ms);
        break;
    }
    // A malformed frame closes its connection and is reported once.
    for (const event of harness.eventsOf("malformedFrame"))
      expect(event.connection).not.toBe(this.bystander.id);
  }

  finish(): void {
    const { harness, bystander } = this;
    harness.persist();
    harness.autoPersist = true;
    expect(bystander.isClosed).toBe(false);
    expect(bystander.frames, "nothing that it has not asked for").toEqual([]);
    expect(text(zk.data(bystander, "/mine").data)).toBe("precious");
    const child = zk.data(bystander, "/mine/e");
    expect(text(child.data)).toBe("alive");
    expect(child.stat.ephemeralOwner.equals(bystander.sessionId)).toBe(true);
    expect(zk.setData(bystander, "/mine", bytes("still"), 0)).toBe(0);
    // An attacker may have requested the maximum session timeout. Only sessions that send pings outlive this.
    for (let i = 0; i < 2; i++) {
      harness.advance(0.9 * TIMEOUT_MAX_MS);
      bystander.call(OpCode.ping);
    }
    expect(harness.machine.connections.size, "attackers have expired").toBe(1);
    expect(harness.machine.sessions.globalCount).toBe(1);
    expect(harness.machine.outstandingRequests).toBe(0);
    expect(harness.digestMismatches).toEqual([]);
    const again = harness.restart();
    expect(again.digestMismatches).toEqual([]);
    const { tree } = harness.machine.database;
    expect(again.machine.database.tree.treeDigest().key).toBe(tree.treeDigest().key);
  }
}

test("arbitrary frames do not affect other sessions", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 60, size: "max" }), (steps) => {
      const attack = new Attack();
      for (let i = 0; i < 3; i++) attack.run({ kind: "open", from: i, connects: true });
      attack.harness.persist();
      for (const each of steps) attack.run(each);
      attack.finish();
    }),
    { numRuns: 300 },
  );
});

test("every recorded request, truncated at every byte, gets a reply or closes only its own connection", () => {
  const attack = new Attack();
  attack.harness.autoPersist = true;
  for (const recorded of RECORDED) {
    for (let length = 0; length <= recorded.length; length++) {
      const client = attack.harness.connect(4000);
      client.send(recorded.subarray(0, length));
      const isClose = recorded.readInt32BE(4) === OpCode.closeSession;
      const type = length >= 8 ? recorded.readInt32BE(4) : undefined;
      const isAnswered = client.frames.length > 0;
      if (!client.isClosed && !isClose) expect(isAnswered, `opcode ${type}, ${length} bytes`).toBe(true);
      attack.harness.drop(client.id);
    }
  }
  attack.finish();
});
