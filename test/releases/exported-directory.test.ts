import { execFile } from "node:child_process";
import { statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { op } from "../../src/client/index.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { directoryWith, filesIn, replacePauses } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedCommand } from "../support/release/released-code.ts";

const FILES = { a: "1", binary: "\x00\xff", empty: "", folder: null, "d/zknode.data": "parent", "d/x": "1" };

it.each(["4142a6e0", "ae4e6f32"])("a directory that %s has exported is continued whole", async (commit) => {
  const command = await releasedCommand(commit);
  await using server = await startTestServer();
  const zk = await server.connect();
  const login = ["--server", server.connectString, "--auth", "ann:s3cr3t"];
  const runRelease = (...args: string[]) =>
    promisify(execFile)(process.execPath, [command, ...args, ...login]);
  const exportTo = (dir: string) => runMenagerie(["export", "/app", "--dir", dir, ...login]);
  const dir = directoryWith({ foreign: "f" });
  const idle = directoryWith();
  await runRelease("import", directoryWith({ ...FILES, "old/x": "1" }), "/app");
  await runRelease("acl", "set", "/app/binary", "auth::cdrwa");
  await zk.create("/app/instance", { data: "address", mode: "ephemeral" });
  for (const each of [dir, idle]) await runRelease("export", "/app", "--dir", each);
  const exported = { ...FILES, "old/x": "1", instance: "address" };
  const unchanged = expect.stringContaining("0 written, 0 deleted");

  replacePauses();
  expect(await exportTo(dir)).toEqual({ code: 0, out: unchanged, err: "" });
  expect([filesIn(dir), statSync(join(dir, "binary")).mode & 0o777]).toEqual([
    { ...exported, foreign: "f" },
    0o600,
  ]);

  await zk.multi([
    op.set("/app/a", "3"),
    ...["old/x", "old", "instance"].map((name) => op.delete(`/app/${name}`)),
  ]);
  expect([(await exportTo(dir)).code, filesIn(dir)]).toEqual([0, { ...FILES, a: "3", foreign: "f" }]);

  // The manifest of 4142a6e0 has no identity of the root, so its age tells that the tree was lost before the upgrade.
  await runRelease("delete", "-R", "/app");
  await zk.put("/app/lock", "x", { parents: true });
  const earlier = new Date((await zk.exists("/app"))!.ctime - 1000);
  utimesSync(join(idle, ".menagerie-export/manifest.json"), earlier, earlier);
  // Later manifests mark the ephemerals, whose files do not outlast them.
  const kept = commit === "4142a6e0" ? exported : { ...FILES, "old/x": "1" };
  expect([(await exportTo(idle)).code, filesIn(idle)]).toEqual([1, { ...kept, lock: "x" }]);
});
