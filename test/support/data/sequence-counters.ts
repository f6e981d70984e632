import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { encodeTxn } from "../../../src/protocol/txn.ts";
import { startInProcessServer, temporaryDirectory } from "../servers/test-server.ts";
import { logBytes } from "./storage.ts";
import { createBody, deleteBody, logged } from "./tree.ts";

/** A data directory with these childless znodes, whose sequence counters have the given values. */
export async function dataDirWithCounters(counters: Readonly<Record<string, number>>): Promise<string> {
  const dataDir = temporaryDirectory("counters");
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const bodies = Object.entries(counters).flatMap(([path, parentCVersion]) => [
    createBody(path),
    createBody(`${path}/last`, null, { parentCVersion }),
    deleteBody(`${path}/last`),
  ]);
  const zxids = bodies.map((_, index) => index + 1);
  // The first start writes the empty snapshot that the log continues.
  await (await startInProcessServer({ dataDir })).server.close();
  writeFileSync(
    join(dataDir, "version-2/log.1"),
    logBytes(zxids, (zxid) => encodeTxn(logged(zxid, bodies[zxid - 1]!))),
  );
  return dataDir;
}
