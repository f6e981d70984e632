import fs from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { blockingDisk } from "../../../../../src/cli/commands/history/blocking-disk.ts";
import { queryFiles } from "../../../../../src/cli/commands/history/query-files.ts";
import { connect } from "../../../../../src/client/index.ts";
import { ActorJournal } from "../../../../../src/history/actor-journal.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { createNodeDisk } from "../../../../../src/storage/node-disk.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { collect } from "../../../../support/clients/action-world.ts";
import { replace } from "../../../../support/replace.ts";
import { startInProcessServer, stopInProcessServers } from "../../../../support/servers/test-server.ts";

test("authors come from every audit log, and otherwise from the journal beside the logs", async () => {
  onTestFinished(stopInProcessServers);
  const { port, dataDir } = await startInProcessServer({ preAllocSize: "64", forceSync: "no" });
  const lines: string[] = [];
  for (const user of ["ann", "bob", "eve"]) {
    await using zk = await connect(`127.0.0.1:${port}`);
    await zk.put("/a", user);
    lines.push(
      `session=${zk.session!.id}\tuser=${user}\tip=192.0.2.1\toperation=setData\tznode=/a\tresult=success`,
    );
  }
  const copy = directoryWith({
    first: lines[0]!,
    second: lines[1]!,
    logs: null,
    snapshots: null,
    empty: null,
  });
  for (const name of fs
    .readdirSync(`${dataDir}/version-2`)
    .filter((each) => /^(log|snapshot)\.[\da-f]+$/.test(each)))
    fs.copyFileSync(`${dataDir}/version-2/${name}`, `${copy}/${name.split(".")[0]}s/${name}`);
  await new ActorJournal(createNodeDisk(), `${copy}/logs`).append(
    new Map([["eve", `${lines[2]}\n`]]),
    makeZxid(0, 1),
  );
  const query = (logs: string) =>
    collect(
      queryFiles({
        dataDir: `${copy}/snapshots`,
        dataLogDir: `${copy}/${logs}`,
        auditLog: [`${copy}/first`, `${copy}/second`],
      })({ queryType: "changes", path: "/a" }),
    );
  expect((await query("logs")).flatMap((line) => (line.type === "change" ? line.users : []))).toEqual([
    "ann",
    "bob",
    "eve",
  ]);
  expect(await query("empty")).toContainEqual({ type: "note", text: expect.stringContaining("has no logs") });
});

test("a file is read at any position, however often, and closed", async () => {
  const file = await blockingDisk().openRead(join(directoryWith({ log: "abc" }), "log"));
  for (let at = 0; at < 130; at++) {
    const into = Buffer.alloc(2);
    expect(into.toString("utf8", 0, await file.read(into, at % 4))).toBe(["ab", "bc", "c", ""][at % 4]);
  }
  const close = replace(fs, "closeSync", vi.fn(fs.closeSync));
  await file.close();
  expect(close).toHaveBeenCalledOnce();
});
