// Brings real members into the states in which they protect data (docs/guides/recovery.md).
import { cpSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../src/client/index.ts";
import type { InProcessEnsemble } from "./in-process-ensemble.ts";

/** Starts one member. */
type Start = (id: number) => Promise<void>;

async function write(port: number, path: string): Promise<void> {
  await using zk = await connect(`127.0.0.1:${port}`);
  await zk.create(path, { data: "s3cr3t" });
}

/** Server 1 has a committed write that the quorum of 2 and 3 has lost. All members must be stopped at first. */
export async function halt(ensemble: InProcessEnsemble, start: Start): Promise<void> {
  await Promise.all([1, 2, 3].map(start));
  await ensemble.untilServing();
  await ensemble.stop(2);
  await ensemble.untilServing();
  await write(ensemble.member(1).clientPort, "/lost");
  await Promise.all([1, 3].map((id) => ensemble.stop(id)));
  ensemble.wipe(3);
  cpSync(join(ensemble.member(2).dataDir, "version-2"), join(ensemble.member(3).dataDir, "version-2"), {
    recursive: true,
  });
  await Promise.all([2, 3].map(start));
  await ensemble.untilServing();
  await start(1);
  await ensemble.until("all halt", () => ensemble.ids.every((id) => stateOf(ensemble, id) === "halted"));
}

/** Server 2 waits for the stopped server 1, because server 3 has a new disk. All members must be stopped at first. */
export async function waitForVoter(ensemble: InProcessEnsemble, start: Start): Promise<void> {
  await Promise.all([1, 2, 3].map(start));
  await ensemble.untilServing();
  await write(ensemble.member(2).clientPort, "/data");
  await Promise.all([1, 2, 3].map((id) => ensemble.stop(id)));
  ensemble.wipe(3);
  await Promise.all([2, 3].map(start));
  await ensemble.until("server 2 waits", () => stateOf(ensemble, 2) === "waiting");
}

/** Server 1 starts with another ensemble's data, while 2 and 3 serve. All members must be new and stopped at first. */
export async function stayOut(ensemble: InProcessEnsemble, start: Start): Promise<void> {
  const { dataDir } = ensemble.member(1);
  const files = join(dataDir, "version-2");
  const foreign = `${dataDir}-foreign`;
  const serve = async (path: string): Promise<void> => {
    await Promise.all([1, 2, 3].map(start));
    await ensemble.untilServing();
    await write(ensemble.member(1).clientPort, path);
  };
  await serve("/foreign");
  await Promise.all([1, 2, 3].map((id) => ensemble.stop(id)));
  renameSync(files, foreign);
  for (const id of [2, 3]) ensemble.wipe(id);
  await serve("/ensemble");
  await ensemble.stop(1);
  await ensemble.untilServing();
  rmSync(files, { recursive: true });
  renameSync(foreign, files);
  await start(1);
  await ensemble.until("server 1 stays out", () => stateOf(ensemble, 1) === "staying-out");
}

/** Leaves a stopped member with the marker of a doubtful set. */
export function markDoubtful(ensemble: InProcessEnsemble, id: number): void {
  writeFileSync(join(ensemble.member(id).dataDir, "version-2", "dropped.20260102T030405678Z.doubtful"), "");
}

function stateOf(ensemble: InProcessEnsemble, id: number): string | undefined {
  return ensemble.server(id).view.quorum()?.safety?.state;
}
