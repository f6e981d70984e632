import { expect, test, vi } from "vitest";
import { DiskError } from "../../../../src/base/ports.ts";
import { MembershipKeeper } from "../../../../src/server/ensemble/membership-keeper.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { membershipOf } from "../../../support/core/membership.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { newConfig } from "../../../support/servers/server-parts.ts";

test("each period without a writable configuration is logged once, and the reconfig is stored afterwards", async () => {
  const [disk, warn] = [newDisk(), vi.fn()];
  disk.put("/conf/zoo.cfg", Buffer.from("tickTime=2000\n"));
  const config = newConfig({
    files: { configFile: "/conf/zoo.cfg", serverId: 1 },
    ensemble: { allowsReconfig: true },
  });
  const keeper = new MembershipKeeper(config, disk, { ...SILENT_LOG, warn });
  const store = (version: number) =>
    keeper.update((files) => files.store({ committed: membershipOf([1, 2, 3], version), lastSeen: null }));
  for (const version of [1, 2]) {
    const rename = vi.spyOn(disk, "rename").mockRejectedValue(new DiskError("EROFS", "rename", "/conf"));
    await store(version);
    await store(version);
    rename.mockRestore();
    await store(version);
    await store(version - 1);
    expect(warn).toHaveBeenCalledTimes(version);
    expect(Buffer.from(disk.get("/conf/zoo.cfg")!).toString()).toMatch(`zoo.cfg.dynamic.${version}\n`);
  }
});
