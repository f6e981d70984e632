// Adds the files of a release's recovery and membership, to the recording that record.ts made.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { connect } from "../../../src/client/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { menagerie, OWNER, seedConfig, shell } from "./stored-data.ts";

const recording = resolve(process.argv[2]!);
const scratch = mkdtempSync(join(tmpdir(), "menagerie-release-"));
const tool = (name: string): string => join(recording, "tools", name);

async function recordReport(): Promise<void> {
  const dataDir = join(scratch, "member");
  cpSync(join(recording, "member-2"), join(dataDir, "version-2"), { recursive: true });
  writeFileSync(join(dataDir, "myid"), "2");
  writeFileSync(
    tool("report.json"),
    (await menagerie(["recover", dataDir, "--json"])).replace(
      /"location":"[^"]*"/,
      '"location":"/data on zk2"',
    ),
  );
}

async function recordRedaction(): Promise<void> {
  await using server = await startTestServer({ storage: "disk", settings: { preAllocSize: "1" } });
  const zk = await server.connect(OWNER);
  await zk.create("/key", { data: "leaked" });
  await zk.set("/key", "replaced");
  await shell(server.connectString, "redact /key");
  await server.stop();
  cpSync(join(server.dataDir!, "version-2"), tool("redacted"), { recursive: true });
}

async function recordMemberList(): Promise<void> {
  const dataDir = join(scratch, "seed");
  mkdirSync(dataDir);
  writeFileSync(join(dataDir, "initialize"), "");
  writeFileSync(join(scratch, "seed.cfg"), seedConfig(dataDir));
  const server = spawn(process.execPath, ["dist/bin/menagerie.js", "server", join(scratch, "seed.cfg")]);
  await (await connect("127.0.0.1:21810")).close();
  server.kill();
  await once(server, "exit");
  mkdirSync(tool("seed"));
  for (const name of readdirSync(dataDir).filter((each) => /^(members\.cfg|myid)/.test(each)))
    writeFileSync(
      tool(`seed/${name}`),
      readFileSync(join(dataDir, name), "utf8").replaceAll(dataDir, "DATA_DIR"),
    );
}

try {
  for (const record of [recordReport, recordRedaction, recordMemberList]) await record();
} finally {
  rmSync(scratch, { recursive: true });
}
