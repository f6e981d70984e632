// Adds what a release's commands write to the recording that record.ts made. See test/golden/vectors/releases/README.md.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { startTestServer } from "../../../src/testing/index.ts";
import { fill, listing, menagerie, OWNER, PASSWORD, SETTINGS, shell } from "./stored-data.ts";

const recording = resolve(process.argv[2]!);
const target = join(recording, "tools");
const dataDir = mkdtempSync(join(tmpdir(), "menagerie-release-"));
const at = (name: string): string => join(target, name);

/** Only a finished log of 32 KiB or more gets an index file. */
async function recordIndex(): Promise<void> {
  await using server = await startTestServer({ storage: "disk", settings: { preAllocSize: "1" } });
  const zk = await server.connect(OWNER);
  await zk.create("/padding", { data: "-".repeat(33_000) });
  await fill(zk, "/a");
  await server.restart();
  await (await server.connect(OWNER)).set("/a", "in the next log");
  await server.stop();
  const files = join(server.dataDir!, "version-2");
  const where = ["--data-dir", server.dataDir!, "--index-dir", join(files, "history")];
  writeFileSync(at("history.jsonl"), await menagerie(["history", "/a", "-R", "--json", ...where]));
  cpSync(files, at("indexed"), { recursive: true });
}

async function record(): Promise<void> {
  const hasBackups = /^ {2}backup /m.test(await menagerie(["--help"]));
  if (hasBackups) {
    await recordIndex();
    await menagerie(["backup", at("backups"), "--data-dir", dataDir]);
    await menagerie(["passwd", at("users"), "ann"], `${PASSWORD}\n`);
  }
  await using server = await startTestServer({ storage: "disk", dataDir, settings: SETTINGS });
  await shell(server.connectString, `export / ${at("export.json")}`);
  if (!hasBackups) return;

  const zk = await server.connect(OWNER);
  await fill(zk, "/later");
  writeFileSync(at("later.txt"), `${(await listing(zk)).join("\n")}\n`);
  writeFileSync(at("password"), `${PASSWORD}\n`);
  await menagerie(["backup", at("backups"), "--data-dir", dataDir]);
  await menagerie([
    "backup",
    at("encrypted.backup"),
    "--data-dir",
    dataDir,
    "--password-file",
    at("password"),
  ]);
}

mkdirSync(target);
cpSync(join(recording, "plain"), join(dataDir, "version-2"), { recursive: true });
await record().finally(() => rmSync(dataDir, { recursive: true }));
