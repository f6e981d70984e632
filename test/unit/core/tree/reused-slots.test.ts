import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { AclCache } from "../../../../src/core/tree/acl-cache.ts";
import { CommittedLog } from "../../../../src/core/tree/committed-log.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";

test("the committed log has the newest txns that fit, and knows the zxid before them", () => {
  const rng = createPrng(1);
  const log = new CommittedLog(5, { bufferBytesMax: 20_000 });
  const model: { zxid: number; text: string }[] = [];
  let before = 7;
  for (let zxid = 10; zxid < 400; zxid += 3) {
    const bytes = Buffer.alloc(rng.below(rng.below(5) === 0 ? 25_000 : 4000), zxid);
    model.push({ zxid, text: bytes.toString("latin1") });
    log.append(zxid as Zxid, bytes, (zxid - 3) as Zxid);
    bytes.fill(0);
    while (
      model.length > 5 ||
      (model.length > 1 && model.reduce((sum, { text }) => sum + text.length, 0) > 20_000)
    )
      before = model.shift()!.zxid;
    expect([log.zxidBefore, log.zxidMin, log.zxidMax]).toEqual([before, model[0]!.zxid, zxid]);
    expect([...log].map((txn) => Buffer.from(txn.bytes).toString("latin1"))).toEqual(
      model.map(({ text }) => text),
    );
  }
});

test("ACLs that differ in one field of a later entry stay distinct while their slots are reused", () => {
  const entry = (perms: number, scheme: string, id: string) => ({ perms, id: { scheme, id } });
  const tails = [
    [],
    [entry(1, "sasl", "a")],
    [entry(2, "sasl", "a")],
    [entry(1, "x509", "a")],
    [entry(1, "sasl", "b")],
  ];
  const acls = tails.map((tail) => [entry(1, "world", "anyone"), ...tail]);
  const rng = createPrng(1);
  const cache = new AclCache();
  const held: { slot: number; id: number; acl: unknown }[] = [];
  for (let step = 0; step < 200; step++) {
    const acl = acls[rng.below(acls.length)]!;
    const slot = cache.acquire(acl);
    held.push({ slot, id: cache.idOf(slot), acl });
    if (held.length < 4) continue;
    const gone = held.splice(rng.below(4), 1)[0]!;
    cache.release(gone.slot);
    expect(held.map(({ id }) => cache.aclById(id))).toEqual(held.map((each) => each.acl));
    expect(cache.knows(gone.id)).toBe(held.some((each) => each.acl === gone.acl));
  }
  for (const { slot } of held) cache.release(slot);
  expect([cache.size, cache.bytes]).toEqual([0, 0]);
});
