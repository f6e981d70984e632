import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { createNodeDisk } from "../../src/storage/node-disk.ts";
import { openDirectory, range, recoverZxids } from "../support/data/storage.ts";
import { bundle } from "../support/repository/bundle.ts";

/** Repeatedly kills a real process that writes to the real disk as fast as it can. */

let scratch: string;
beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "menagerie-kill-"));
  await bundle([join(import.meta.dirname, "../support/data/storage-writer.ts")], scratch);
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** Lets the writer acknowledge `lines` times, kills it, and returns the last zxid that it had acknowledged. */
async function writeAndKill(dataDir: string, lines: number): Promise<number> {
  const child: ChildProcess = spawn(process.execPath, [join(scratch, "storage-writer.mjs"), dataDir], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let text = "";
  child.stdout!.setEncoding("latin1");
  child.stdout!.on("data", (chunk: string) => {
    text += chunk;
    if (text.split("\n").length > lines) child.kill("SIGKILL");
  });
  await new Promise((resolve) => child.once("close", resolve));
  const whole = text.slice(0, text.lastIndexOf("\n"));
  return Number(whole.split("\n").at(-1));
}

it("a killed writer loses nothing that it acknowledged, and its lock does not outlive it", async () => {
  const dataDir = join(scratch, "data");
  const disk = createNodeDisk();
  let reached = 0;
  for (const lines of [1, 3, 40, 2, 90, 300]) {
    const acknowledged = await writeAndKill(dataDir, lines);
    expect(acknowledged).toBeGreaterThanOrEqual(reached);
    const directory = await openDirectory(disk, dataDir);
    const { lastZxid, target } = await recoverZxids(disk, { directory });
    expect(lastZxid).toBeGreaterThanOrEqual(acknowledged);
    expect([...target.txns.keys()].sort((a, b) => a - b)).toEqual(range(1, lastZxid));
    reached = lastZxid;
    await directory.release();
  }
  expect(reached).toBeGreaterThan(3000);
  expect(readdirSync(dataDir)).toEqual(["version-2"]);
});
