import { join } from "node:path";
import { expect, test } from "vitest";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";

/** More than the 500 txns that a leader keeps in memory. */
const MISSED_WRITES = 600;

test("after a rolling restart under writes, every member can undo, and every point in time can be restored", async () => {
  await using ensemble = await EnsembleProcesses.start("init");
  const { production } = ensemble;
  const { client, directory } = production;
  const backups = join(directory, "backups");
  for (const path of ["/load", "/step", "/config"]) await client.create(path, { data: "kept" });
  await production.asAdmin("backup", backups);
  const points = [await client.set("/step", "0")];
  await client.delete("/config");

  let isBusy = true;
  const load = (async () => {
    while (isBusy) await client.set("/load", "x");
  })();
  for (const { sid } of ensemble.members) {
    await ensemble.stop(sid);
    await Promise.all(Array.from({ length: MISSED_WRITES }, () => client.set("/load", "y")));
    points.push(await client.set("/step", String(sid)));
    await ensemble.startMembers(sid);
  }
  isBusy = false;
  await load;

  for (const { address } of ensemble.members)
    expect(await production.asAdmin("undo", "/config", "--dry-run", "--server", address)).toContain(
      "/config",
    );
  await production.asAdmin("undo", "/config", "--yes");
  await client.sync();
  expect(String((await client.get("/config")).data)).toBe("kept");

  await production.asAdmin("backup", backups);
  for (const [step, { mzxid }] of points.entries()) {
    const restored = join(directory, `restored-${step}`);
    await production.asAdmin("restore", backups, "--at", `0x${mzxid.toString(16)}`, "--data-dir", restored);
    expect((await production.asAdmin("get", "/step", "--data-dir", restored)).trim()).toBe(String(step));
  }
}, 240_000);
