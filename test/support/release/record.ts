// Records a release's data directories. See test/golden/vectors/releases/README.md.
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startTestEnsemble, startTestServer } from "../../../src/testing/index.ts";
import { fill, listing, OWNER, SETTINGS } from "./stored-data.ts";

const target = process.argv[2]!;

function save(name: string, lines: readonly string[]): void {
  writeFileSync(join(target, `${name}.txt`), `${[...new Set(lines)].join("\n")}\n`);
}

async function recordServer(name: string, compression: Record<string, string>): Promise<void> {
  await using server = await startTestServer({ storage: "disk", settings: { ...SETTINGS, ...compression } });
  const zk = await server.connect(OWNER);
  for (const root of ["/a", "/b", "/c"]) await fill(zk, root);
  save(name, await listing(zk));
  // A copy of a running server's files is what a killed server leaves.
  cpSync(join(server.dataDir!, "version-2"), join(target, name), { recursive: true });
}

async function recordEnsemble(): Promise<void> {
  await using ensemble = await startTestEnsemble({ settings: SETTINGS });
  const leader = await ensemble.leader();
  await fill(await ensemble.connect(OWNER), "/a");
  // The first leader stays one epoch behind.
  await ensemble.kill(leader);
  const zk = await ensemble.server(await ensemble.leader()).connect(OWNER);
  for (const root of ["/b", "/c"]) await fill(zk, root);
  save("ensemble", await listing(zk));
  for (const sid of ensemble.sids) await ensemble.kill(sid);
  for (const sid of ensemble.sids) {
    const { disk } = ensemble.server(sid);
    const directory = join(target, `member-${sid}`);
    mkdirSync(directory);
    for (const name of await disk.list(`/data/${sid}/version-2`)) {
      writeFileSync(join(directory, name), await disk.readFile(`/data/${sid}/version-2/${name}`));
    }
  }
}

mkdirSync(target);
await recordServer("plain", {});
for (const method of ["gz", "snappy"]) await recordServer(method, { "snapshot.compression.method": method });
await recordEnsemble();
