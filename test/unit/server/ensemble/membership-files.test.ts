import { expect, test, vi } from "vitest";
import { MembershipFiles } from "../../../../src/server/ensemble/membership-files.ts";
import { membershipOf } from "../../../support/core/membership.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { newConfig } from "../../../support/servers/server-parts.ts";

function create() {
  const disk = newDisk();
  disk.put("/conf/zoo.cfg", Buffer.from("tickTime=2000\n"));
  const config = newConfig({
    files: { configFile: "/conf/zoo.cfg", serverId: 1 },
    ensemble: { allowsReconfig: true },
  });
  return { disk, files: new MembershipFiles(config, disk) };
}

test.each(["store", "replace"] as const)(
  "%s keeps a proposal only while it is newer than the committed configuration",
  async (method) => {
    const { disk, files } = create();
    for (const version of [6, 5, 6, 4, 6, null]) {
      await files[method]({
        committed: membershipOf([1, 2], 5),
        lastSeen: version === null ? null : membershipOf([1, 2, 3], version),
      });
      expect(disk.paths().includes("/conf/zoo.cfg.dynamic.next")).toBe(version === 6);
    }
  },
);

test("the backup has the permissions of the file, which may hold passwords", async () => {
  const { disk, files } = create();
  const created = vi.spyOn(disk, "create");
  await files.backUp();
  expect(created).toHaveBeenCalledWith(expect.stringContaining(".bak"), { like: "/conf/zoo.cfg" });
});
