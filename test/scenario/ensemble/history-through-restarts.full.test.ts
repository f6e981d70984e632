import { linkSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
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

test("after a snapshot, the guide's steps undo a deletion from the set-aside files", async () => {
  await using ensemble = await EnsembleProcesses.create("init");
  for (const member of ensemble.members)
    member.configure({ "history.keep": undefined, "backup.to": undefined });
  await ensemble.startAll(2);
  const { production } = ensemble;
  const absent = ensemble.member(1);
  await using client = await connect(absent.address, { tls: absent.tls! });
  await client.create("/config", { data: "kept" });
  await client.delete("/config");
  await client.close();
  await ensemble.stop(1);
  await using writer = await connect(ensemble.member(2).address, { tls: absent.tls! });
  await Promise.all(Array.from({ length: MISSED_WRITES }, () => writer.put("/load", "y")));
  await ensemble.startMembers(1);

  const scratch = join(production.directory, "scratch");
  mkdirSync(join(scratch, "version-2"), { recursive: true });
  for (const name of readdirSync(join(absent.dataDir, "version-2"))) {
    const plainName = /^dropped\.\w+\.((log|snapshot)\..*)$/.exec(name)?.[1];
    if (plainName) linkSync(join(absent.dataDir, "version-2", name), join(scratch, "version-2", plainName));
  }
  await production.asAdmin(
    "undo",
    "/config",
    "--data-dir",
    scratch,
    "--server",
    ensemble.connectString,
    "--yes",
  );
  await writer.sync();
  expect(String((await writer.get("/config")).data)).toBe("kept");
}, 240_000);
