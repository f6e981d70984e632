// A global setup of vitest. The suite starts Apache's server hundreds of times, and loading its classes costs more
// than most tests do. So one run of each version records them in an archive, which later JVMs map into memory.
import { existsSync, renameSync } from "node:fs";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../ensemble/ensemble.ts";
import { classArchive } from "./apache.ts";

export default async function createClassArchives(): Promise<void> {
  // With its module cache on, vitest's formatter throws for a stack with a frame of a global setup. A socket that times
  // out on a slow JVM has such a stack, and would end the run.
  Reflect.deleteProperty(Error, "prepareStackTrace");
  const kinds = ["apache-3.8", "apache-3.9"] as const;
  await Promise.all(kinds.filter((kind) => !existsSync(classArchive(kind))).map(record));
}

/** Records a leader that has served a follower and a client. */
async function record(kind: "apache-3.8" | "apache-3.9"): Promise<void> {
  const partial = `${classArchive(kind)}.${process.pid}`;
  const launcher = ["env", `JAVA_TOOL_OPTIONS=-XX:ArchiveClassesAtExit=${partial}`];
  await using ensemble = await EnsembleProcesses.start({ members: [kind, { kind, launcher }] }, 2);
  const zk = await connect(ensemble.member(2).address);
  await zk.create("/a");
  await zk.get("/a");
  await zk.close();
  await ensemble.stop(2);
  renameSync(partial, classArchive(kind));
}
