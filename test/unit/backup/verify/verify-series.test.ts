import { describe, expect, test } from "vitest";
import { BackupArchive, type Part } from "../../../../src/backup/backup-archive.ts";
import { checkpointOf } from "../../../../src/backup/checkpoint.ts";
import { encodeTxns } from "../../../../src/backup/format/txn-stream.ts";
import { directoryStore } from "../../../../src/backup/locations/directory-store.ts";
import { restoreBackup } from "../../../../src/backup/restore-backup.ts";
import { decodeSnapshot, encodeSnapshot, encodeSource } from "../../../../src/backup/snapshot-stream.ts";
import type { Source } from "../../../../src/backup/source.ts";
import { takeBackup } from "../../../../src/backup/take-backup.ts";
import { contradicts } from "../../../../src/backup/verify/last-changes.ts";
import { NewTxns } from "../../../../src/backup/verify/new-txns.ts";
import { verifySeries } from "../../../../src/backup/verify/verify-series.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { MemoryShortageError, UNLIMITED_MEMORY } from "../../../../src/base/working-memory.ts";
import type { Database } from "../../../../src/core/tree/database.ts";
import { DigestSum, nodeDigest } from "../../../../src/core/tree/digest.ts";
import { PathCharacters } from "../../../../src/core/tree/path-charsets.ts";
import { ZERO_STAT } from "../../../../src/core/tree/system-znodes.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { StatPersisted } from "../../../../src/protocol/records/data.ts";
import { decodeTxn, encodeTxn } from "../../../../src/protocol/txn.ts";
import { checkedSnapshot } from "../../../../src/server/backup/checked-snapshot.ts";
import { ExactSnapshot } from "../../../../src/server/backup/exact-snapshot.ts";
import { SnapshotDecoder } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, OPEN_ACL } from "../../../support/core/core-harness.ts";
import { newDisk } from "../../../support/data/storage.ts";

const SEEDS = Array.from({ length: Number(process.env.BACKUP_SEEDS ?? 3) }, (_, seed) => seed + 1);
const timer = { after: () => () => {}, soon() {} };

/** A server whose clients make every kind of txn on a few dozen paths. */
function randomServer(seed: number) {
  const rng = createPrng(seed);
  const harness = new CoreHarness();
  const { database } = harness.machine;
  const clients = [0, 1, 2].map(() => harness.connect());
  const txns: Uint8Array[] = [];
  database.observers.add((txn, sink) => {
    // Apache before 3.6 does not list the ephemerals of a session.
    const isUnlisted = txn.body.type === OpCode.closeSession && rng.below(2) === 0;
    txns.push(encodeTxn(isUnlisted ? { ...txn, body: { ...txn.body, paths2Delete: null } } : txn));
    return sink;
  });
  const path = () => Array.from({ length: 1 + rng.below(3) }, () => `/${"abcé"[rng.below(4)]}`).join("");
  const data = () => (rng.below(5) === 0 ? null : Buffer.alloc(rng.below(300), rng.below(256)));
  const write = (count: number): void => {
    for (let done = 0; done < count; done++) {
      const at = rng.below(clients.length);
      const client = clients[at]!;
      const kind = rng.below(20);
      const acl = [...OPEN_ACL, { perms: 1, id: { scheme: "ip", id: `10.0.0.${rng.below(5)}` } }];
      if (kind < 6) zk.create(client, path(), { data: data() });
      else if (kind < 9) zk.create(client, path(), { data: data(), flags: rng.below(4) });
      else if (kind < 12) zk.setData(client, path(), data());
      else if (kind < 16) zk.delete(client, path());
      else if (kind < 17) zk.setAcl(client, path(), acl);
      else if (kind < 19) {
        const again = path();
        const create = { type: OpCode.create, path: again, data: data(), acl, flags: 0 };
        zk.multi(client, [
          { type: OpCode.delete, path: again, version: -1 },
          create,
          { ...create, path: path() },
        ]);
      } else {
        client.call(OpCode.closeSession);
        clients[at] = harness.connect();
      }
    }
  };
  const log = { edit: (all: Uint8Array[]) => all };
  const source: Source = {
    name: "the source",
    checkpoint: async () => checkpointOf(database, 0),
    snapshot: async () => ({ checkpoint: checkpointOf(database, 0), chunks: encodeSnapshot(database) }),
    async *txns(after, through) {
      const isWanted = (zxid: number) => zxid > after && zxid <= through;
      yield* log.edit(txns.filter((bytes) => isWanted(decodeTxn(bytes).header.zxid)));
    },
  };
  const archive = new BackupArchive(directoryStore(newDisk(), "/b"));
  const take = () => takeBackup(source, archive, rng);
  return { harness, database, clients, txns, log, write, source, archive, take, rng };
}

function contentOf({ tree, sessions }: Database) {
  const znodes: Record<string, unknown> = {};
  const pending = [tree.lookup("/")];
  for (let row = pending.pop(); row !== undefined; row = pending.pop()) {
    const data = tree.data(row);
    znodes[tree.pathOf(row)] = [data && Buffer.from(data).toString("hex"), tree.acl(row), tree.stat(row)];
    pending.push(...tree.childNames(row).map((name) => tree.child(row, name)));
  }
  return { znodes, sessions: [...sessions.keys()].sort() };
}

const verdictOf = (check: Promise<unknown>) =>
  check.then(
    () => "accepted",
    (error) => error.kind ?? Promise.reject(error),
  );
/** An empty table has about 12 kB, so this makes about five shards. */
const SHARDED = { tableBytesMax: 3000 };

describe("verification without a tree", () => {
  test.each(SEEDS)(
    "accepts a series, and rejects each damage that a restore rejects (seed %i)",
    async (seed) => {
      const { database, txns, write, archive, take } = randomServer(seed);
      write(150);
      const [full] = (await take()).added as [Part];
      txns.length = 0;
      write(120);
      const [increment] = (await take()).added as [Part];
      await verifySeries(archive, [full, increment], SHARDED);
      expect(contentOf((await restoreBackup(archive)).database)).toEqual(contentOf(database));

      const verdicts: string[] = [];
      for (let lost = txns.length - 2; lost >= 0; lost -= 7) {
        await archive.store.remove([increment.name]);
        const rest = (async function* () {
          yield* txns.toSpliced(lost, 1);
        })();
        const part = await archive.add(increment, encodeTxns(rest), async () => {});
        const verdict = await verdictOf(restoreBackup(archive));
        verdicts.push(verdict);
        for (const check of verdict === "accepted" ? [] : [SHARDED, {}])
          expect(await verdictOf(verifySeries(archive, [full, part], check))).toBe(verdict);
      }
      expect(verdicts).toContain("broken");
    },
  );

  test.each([
    ["a child before its parent", ["", "/a/b", "/a"], "without its parent"],
    ["a znode twice", ["", "/a", "/a"], "twice"],
    ["a missing znode", ["", "/a"], "2 znodes instead of 3"],
  ])("rejects %s, even without digests", async (_, paths, problem) => {
    const { database, archive } = randomServer(1);
    const writeNext = (out: JuteWriter): boolean => {
      out.writeLong(0);
      for (const path of paths) {
        out.writeString(path);
        out.writeBuffer(null);
        out.writeLong(-1);
        StatPersisted.write(out, ZERO_STAT);
      }
      out.writeString("/");
      return true;
    };
    const to = { ...checkpointOf(database, 0), znodes: 3, sessions: 0, digest: null };
    const chunks = encodeSource({
      zxid: to.zxid,
      writeNext,
      digest: () => undefined,
      lastProcessedZxid: () => to.zxid,
    });
    const part = await archive.add({ name: "full", parent: null, from: to, to }, chunks, async () => {});
    await expect(verifySeries(archive, [part], SHARDED)).rejects.toThrow(problem);
  });

  test("notices a missing txn whose effect a later one has overwritten", async () => {
    const { clients, log, take } = randomServer(1);
    zk.create(clients[0]!, "/a");
    await take();
    zk.create(clients[0]!, "/b");
    zk.setData(clients[0]!, "/a", Buffer.from("lost"));
    zk.setData(clients[0]!, "/b", null);
    zk.setData(clients[0]!, "/a", Buffer.from("last"));
    log.edit = (all) => all.toSpliced(1, 1);
    expect(await take()).toMatchObject({
      added: [{ parent: null }],
      warnings: [expect.stringContaining("missing")],
    });
  });

  test("stores no txns but those that it has verified", async () => {
    const { write, log, archive, take } = randomServer(1);
    await take();
    for (let i = 0; i < 3; i++) write(1);
    let readings = 0;
    log.edit = (all) => (++readings > 2 ? all.toReversed() : all);
    await expect(take()).rejects.toThrow("changed while");
    expect(await archive.catalog()).toHaveLength(1);
  });
});

describe("an exact snapshot", () => {
  test.each(SEEDS)("shows the tree of its start, whatever is written meanwhile (seed %i)", async (seed) => {
    const { harness, database, write } = randomServer(seed);
    write(300);
    const before = contentOf(database);
    const snapshot = new ExactSnapshot(() => harness.machine, { timer });
    const source = checkedSnapshot(snapshot, { znodes: database.tree.nodeCount });
    const writeNext = (out: JuteWriter): boolean => {
      write(seed % 4);
      return source.writeNext(out, 1);
    };
    expect(contentOf(await decodeSnapshot(encodeSource({ ...source, writeNext }), source.zxid))).toEqual(
      before,
    );
    expect(database.observers.size).toBe(1);
  });

  test("fails alone if its copies do not fit", () => {
    const { harness, clients, database } = randomServer(1);
    zk.create(clients[0]!, "/large", { data: Buffer.alloc(50_000) });
    const grow = (bytes: number): void => {
      if (bytes > 10_000) throw new MemoryShortageError("no room");
    };
    const workingMemory = { ...UNLIMITED_MEMORY, claim: () => ({ grow, release() {} }) };
    const snapshot = new ExactSnapshot(() => harness.machine, { timer, workingMemory });
    expect(zk.delete(clients[0]!, "/large")).toBe(0);
    expect(() => snapshot.writeNext(new JuteWriter(), 1)).toThrow("no room");
    expect(database.observers.size).toBe(1);
  });
});

test.each(SEEDS)("the shards add up to the digest of each new txn (seed %i)", async (seed) => {
  const { database, write, source, archive, take } = randomServer(seed);
  const chain: Part[] = [];
  for (let count = 0; count < 3; count++) {
    write(60);
    chain.push(...(await take()).added);
  }
  write(60);
  const { zxid, znodes, sessions, digest } = checkpointOf(database, 0);
  const { to } = chain.at(-1)!;
  const next = { txns: new NewTxns(() => source.txns(to.zxid, zxid)), znodes };
  expect(await verifySeries(archive, chain, { ...SHARDED, next, sought: to.oldest })).toMatchObject({
    hasSought: true,
    totals: { zxid, znodes, sessions, digest },
    digests: { firstVerdict: "agrees", laterAgree: true },
  });
  expect(await contradicts(source, archive, chain)).toBe(false);
});

test("a tree may be much larger between two backups than at either", async () => {
  const { clients, take } = randomServer(1);
  const [full] = (await take()).added;
  for (let count = 0; count < 400; count++) zk.create(clients[0]!, `/${count}`);
  for (let count = 0; count < 400; count++) zk.delete(clients[0]!, `/${count}`);
  expect(await take()).toMatchObject({ added: [{ parent: full!.name }], warnings: [] });
});

test("an unlisted ephemeral that was replaced outlives its first session", async () => {
  const { clients, log, take } = randomServer(1);
  for (const path of ["/a", "/b", "/c"]) zk.create(clients[0]!, path, { flags: 1 });
  const [full] = (await take()).added;
  zk.delete(clients[0]!, "/a");
  zk.create(clients[1]!, "/a");
  clients[0]!.call(OpCode.closeSession);
  log.edit = (all) =>
    all.with(
      -1,
      encodeTxn({ ...decodeTxn(all.at(-1)!), body: { type: OpCode.closeSession, paths2Delete: null } }),
    );
  expect(await take()).toMatchObject({ added: [{ parent: full!.name }], warnings: [] });
});

test("a verification returns its memory, whether it succeeds or fails", async () => {
  const { archive, take } = randomServer(1);
  const [full] = (await take()).added as [Part];
  let releases = 0;
  const memory = { ...UNLIMITED_MEMORY, claim: () => ({ grow() {}, release: () => void releases++ }) };
  const limited = new BackupArchive(archive.store, undefined, undefined, memory);
  await verifySeries(limited, [full]);
  await archive.store.remove([full.name]);
  expect([await verdictOf(verifySeries(limited, [full])), releases]).toEqual(["missing", 2]);
});

test.each([0, -1])("new txns may have their digests in another charset (candidate %i)", async (candidate) => {
  const { clients, database, txns, take } = randomServer(1);
  for (const path of ["/é", "/éé"]) zk.create(clients[0]!, path);
  const [full] = (await take()).added;
  const characters = new PathCharacters();
  characters.add("é");
  const charset = [...characters.charsets()].at(candidate);
  for (const write of [() => zk.setData(clients[0]!, "/é", null), () => zk.create(clients[0]!, "/aé")]) {
    write();
    const sum = new DigestSum();
    const decoder = new SnapshotDecoder(
      {
        session() {},
        acl() {},
        digest() {},
        node: (path, data, _, stat) => sum.add(nodeDigest(path, data, stat, charset)),
      },
      { fieldBytesMax: 1000 },
    );
    for await (const chunk of encodeSnapshot(database)) decoder.push(chunk);
    const txn = decodeTxn(txns.pop()!);
    txns.push(encodeTxn({ ...txn, digest: { ...txn.digest!, treeDigest: sum.toInt64() } }));
  }
  expect(await take()).toMatchObject({ added: [{ parent: full!.name }], warnings: [] });
});

test("a source whose first new txn was made for other data has diverged", async () => {
  const { clients, log, take } = randomServer(1);
  await take();
  for (const path of ["/a", "/b"]) zk.create(clients[0]!, path);
  log.edit = (all) => all.slice(1);
  await expect(take()).rejects.toThrow("was made for other data");
});

test("a snapshot that lacks its last byte is neither verified nor restored", async () => {
  const { database, archive, take } = randomServer(1);
  const [full] = (await take()).added as [Part];
  async function* cut() {
    for await (const chunk of encodeSnapshot(database)) yield chunk.subarray(0, -1);
  }
  const part = await archive.add(full, cut(), async () => {});
  expect([await verdictOf(verifySeries(archive, [part])), await verdictOf(restoreBackup(archive))]).toEqual([
    "broken",
    "broken",
  ]);
});

test("a verification claims memory for the most sessions at one time, and not for a wrong header", async () => {
  const claimedFor = async (sessions: number, rounds: number, wrong = {}) => {
    const { harness, archive, take } = randomServer(1);
    const [full] = (await take()).added as [Part];
    for (let round = 0; round < rounds; round++)
      for (const client of Array.from({ length: sessions }, () => harness.connect()))
        client.call(OpCode.closeSession);
    let claimed = 0;
    const memory = {
      ...UNLIMITED_MEMORY,
      claim: () => ({ grow: (bytes: number) => void (claimed += bytes), release() {} }),
    };
    const chain = [{ ...full, to: { ...full.to, ...wrong } }, ...(await take()).added];
    await verdictOf(verifySeries(new BackupArchive(archive.store, undefined, undefined, memory), chain));
    return claimed;
  };
  const forOne = await claimedFor(1, 1);
  expect(await claimedFor(1, 3)).toBe(forOne);
  expect(await claimedFor(3, 1)).toBeGreaterThan(forOne);
  expect(await claimedFor(1, 1, { znodes: 1e6 })).toBeLessThan(1e6);
});

test("a difference after a txn without a digest does not prove that the source has diverged", async () => {
  const { clients, log, take } = randomServer(1);
  await take();
  for (const path of ["/a", "/b"]) zk.create(clients[0]!, path);
  log.edit = (all) => {
    const [first, second] = all.map((bytes) => decodeTxn(bytes));
    return [encodeTxn({ ...first!, digest: undefined }), encodeTxn({ ...second!, digest: first!.digest })];
  };
  expect((await take()).added).toHaveLength(1);
});

test("a verification divides its tables until they fit into the free memory", async () => {
  const { archive, take } = randomServer(1);
  const [full] = (await take()).added as [Part];
  let freeBytes = 5e6;
  const memory = {
    ...UNLIMITED_MEMORY,
    freeBytes: () => freeBytes,
    claim: () => ({ grow: (bytes: number) => void (freeBytes -= bytes), release() {} }),
  };
  const large = { ...full, bytes: 1e6, to: { ...full.to, znodes: 1e6 } };
  await verdictOf(verifySeries(new BackupArchive(archive.store, undefined, undefined, memory), [large]));
  expect(freeBytes).toBeGreaterThan(2e6);
});
