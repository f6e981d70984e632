import { expect, it } from "vitest";
import { DATA_DIRECTORY } from "../../sim/observe/durable-view.ts";
import { range } from "../support/data/storage.ts";
import { member, script, start, until, untilServing } from "./script.ts";

// The member accepts the epoch, installs the snapshot and stores the epoch within these changes of its disk.
it.each(range(1, 30))(
  "a member that saves a snapshot in place of a DIFF survives a power failure at change %i",
  (change) =>
    script(async (cluster) => {
      const late = member(cluster, 1);
      const { client } = cluster.client([3]);
      const write = () => cluster.clock.runUntil(client.create("/n", { mode: "persistent-sequential" }));
      start(cluster, 1, 2, 3);
      await untilServing(cluster, 1, 2, 3);
      await write();
      await cluster.clock.advance(300);
      late.kill();
      await write();
      late.logRoom = () => "never";
      late.powerFailsAt(change, "torn");
      late.start();
      await until(cluster, "it serves or loses power", () => !late.isOn || late.database !== undefined);
      while (late.isOn) await write();
      late.start();
      expect(await cluster.settle(10_000)).toBe(true);
      expect(late.disk.paths()).not.toContain(`${DATA_DIRECTORY}log.100000001`);
    }),
);
