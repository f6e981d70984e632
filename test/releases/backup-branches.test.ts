import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { startTestServer } from "../../src/testing/index.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedCommand } from "../support/release/released-code.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";

type Command = (...args: string[]) => Promise<string>;

const today: Command = async (...args) => {
  const { code, out, err } = await runMenagerie(args);
  if (code !== 0) throw new Error(out + err);
  return out + err;
};

it("today's backup restores and continues the branches that ae4e6f32 has written", {
  timeout: 300_000,
}, async () => {
  const root = temporaryDirectory("release");
  onTestFinished(() => rmSync(root, { recursive: true }));
  const command = await releasedCommand("ae4e6f32");
  const released: Command = async (...args) => {
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [command, ...args]);
    return stdout + stderr;
  };
  const location = join(root, "backups");
  const original = join(root, "original");
  const clone = join(root, "clone");
  async function createAndBackUp(run: Command, dataDir: string, path: string, ...flags: string[]) {
    await using server = await startTestServer({ storage: "disk", dataDir });
    const zk = await server.connect();
    await zk.create(path);
    await zk.close();
    await server.stop();
    return await run("backup", location, "--data-dir", dataDir, ...flags);
  }
  async function restored(...flags: string[]): Promise<string> {
    const dataDir = mkdtempSync(join(root, "restored-"));
    await today("restore", location, "--data-dir", dataDir, ...flags);
    await using server = await startTestServer({ storage: "disk", dataDir });
    const zk = await server.connect();
    return (await zk.children("/")).children.toSorted().join(" ");
  }

  await createAndBackUp(released, original, "/a");
  cpSync(original, clone, { recursive: true });
  await createAndBackUp(released, original, "/b");
  const output = await createAndBackUp(released, clone, "/x", "--full");
  const branch = /is in the branch (\w{8})/.exec(output)![1]!;
  await expect(restored()).rejects.toThrow("Choose one with --branch");
  expect(await restored("--branch", "main")).toBe("a b zookeeper");
  expect(await restored("--branch", branch)).toBe("a x zookeeper");

  const before = readdirSync(location);
  await createAndBackUp(today, original, "/c");
  await createAndBackUp(today, clone, "/y", "--full", "--keep", "1");
  // The clone has deleted its own first backup, and none of the original's.
  expect(before.filter((name) => !readdirSync(location).includes(name))).toHaveLength(1);
  expect(await restored("--branch", "main")).toBe("a b c zookeeper");
  expect(await restored("--branch", branch)).toBe("a x y zookeeper");
});
