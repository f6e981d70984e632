import type { Rng } from "../../../src/base/ports.ts";
import { type Client, KeeperError, op, parseAcl } from "../../../src/client/index.ts";

const ACLS = ["world:anyone:cdrwa", "world:anyone:cdrwa,ip:10.0.0.1:r", "world:anyone:cdrwa,digest:a:b:w"];
const MODES = ["persistent", "persistent", "persistent", "ephemeral", "container", "persistent-ttl"] as const;

/** Makes about `count` writes of every kind on a few paths, so that they collide and many are rejected. */
export async function randomWrites(
  open: () => Promise<Client>,
  rng: Rng,
  count: number,
  moreAcls: readonly string[] = [],
): Promise<void> {
  const acls = [...ACLS, ...moreAcls].map((text) => parseAcl(text));
  const pick = <T>(items: readonly T[]): T => items[rng.below(items.length)]!;
  const path = () => pick(["/a", "/ab"]) + pick(["/x", "/xy", "/ü"]) + pick(["", "", "/1", "/2"]);
  const data = () =>
    pick([null, "", `text ${rng.below(1000)}`, `one\n${rng.below(9)}`, rng.bytes(rng.below(300))]);
  const znode = () => {
    const mode = pick(MODES);
    return { data: data(), acl: pick(acls), mode, ...(mode === "persistent-ttl" && { ttlMs: 86_400_000 }) };
  };
  const writes: ((zk: Client, at: string) => Promise<unknown>)[] = [
    (zk, at) => zk.create(at, znode()),
    (zk, at) => zk.create(at, znode()),
    (zk, at) => zk.set(at, data()),
    (zk, at) => zk.delete(at),
    (zk, at) => zk.setAcl(at, pick(acls)),
    (zk) => zk.create("/ab/lock-", { mode: "ephemeral-sequential" }),
    (zk, at) => zk.multi([op.check(at), op.set(at, data()), op.set("/a", data()), op.set(at, data())]),
    (zk, at) => zk.multi([op.delete(at), op.create(at, znode()), op.set("/", data())]),
  ];
  for (let done = 0; done < count; done += 40) {
    await using zk = await open();
    if (done === 0) await plant(zk).catch(refused);
    await Promise.all(Array.from({ length: 40 }, () => pick(writes)(zk, path()).catch(refused)));
  }
}

function plant(zk: Client): Promise<unknown> {
  return zk.multi([
    ...["/a", "/ab", "/zookeeper/quota/a"].map((path) => op.create(path)),
    op.create("/zookeeper/quota/a/zookeeper_limits", { data: "count=1000,bytes=-1" }),
    op.create("/zookeeper/quota/a/zookeeper_stats", { data: "count=0,bytes=0" }),
  ]);
}

function refused(error: unknown): void {
  if (!(error instanceof KeeperError)) throw error;
}
