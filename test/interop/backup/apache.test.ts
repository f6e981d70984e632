import { join } from "node:path";
import { expect, test } from "vitest";
import { op, parseAcl } from "../../../src/client/index.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { walkTree } from "../support/tree-walk.ts";
import { menagerie, scratch, serve } from "./backup-world.ts";

test.each([...inFullTier("apache-3.8"), "apache-3.9"] as const)(
  "%s is backed up while running, and opens the restored data",
  async (kind) => {
    const dataDir = scratch();
    const newDir = scratch();
    const file = join(scratch(), "zk.backup");
    const options = {
      config: { snapCount: 20 },
      systemProperties: { "zookeeper.extendedTypesEnabled": "true" },
    };
    const { zk, port } = await serve(kind, { ...options, dataDir });
    const write = async (top: string) => {
      await zk.create(top, { mode: "container" });
      for (let at = 0; at < 30; at++) await zk.create(`${top}/größe-${at}`, { data: `${at}` });
      await zk.create(`${top}/ttl`, { mode: "persistent-ttl", ttlMs: 3_600_000 });
      await zk.multi([op.set(`${top}/größe-1`, "changed"), op.delete(`${top}/größe-2`)]);
      await expect(zk.create(top)).rejects.toThrow();
      await zk.setAcl(`${top}/größe-3`, parseAcl("ip:127.0.0.1:ra"));
      return (await zk.set(top, "done")).mzxid;
    };
    await write("/first");
    expect(await menagerie(["backup", file, "--data-dir", dataDir])).toContain("Wrote the full");
    const point = await write("/second");
    const tree = await walkTree(port);
    const last = await write("/third");
    expect(await menagerie(["backup", file, "--data-dir", dataDir])).toContain("Wrote the incremental");

    await menagerie(["restore", file, "--at", `${point}`, "--data-dir", newDir, "--keep-sessions"]);
    const restored = await serve(kind, { ...options, dataDir: newDir });
    expect(await walkTree(restored.port)).toEqual(tree);
    expect((await restored.zk.set("/first", "later")).mzxid).toBeGreaterThan(last);
  },
);
