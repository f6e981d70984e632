import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { MemberOptions } from "../../test/support/ensemble/ensemble.ts";
import { MAIN_CLASS } from "../../test/support/servers/apache.ts";
import type { BenchOptions, SubjectName } from "../options.ts";
import { bundled, REPOSITORY } from "../paths.ts";
import { installedApache } from "./apache.ts";
import type { ClusterShape } from "./cluster-shape.ts";

/** Apache needs more than a heap of 2 GiB for trees beyond this size. */
const ZNODES_IN_2_GIB = 3_000_000;

/** Returns how to start one server. */
export function sideOf(
  name: SubjectName,
  { suite, baseline, cpuProfile }: BenchOptions,
  shape: ClusterShape,
): MemberOptions {
  if (name === "apache") {
    const heap = (shape.znodes ?? 0) > ZNODES_IN_2_GIB ? "-Xmx4g" : "-Xmx2g";
    const { kind, classPath } = installedApache(suite);
    return { kind, command: (file) => ["java", heap, "-cp", classPath, MAIN_CLASS, file] };
  }
  const profile = cpuProfile === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${resolve(cpuProfile)}`];
  const probe = shape.hasStallProbe ? ["--import", bundled("stall-probe")] : [];
  if (shape.hasGarbageProbe) probe.push("--import", bundled("garbage-probe"));
  const program = resolve(name === "menagerie" ? REPOSITORY : baseline!, "dist/bin/zk-server.js");
  return {
    kind: "menagerie",
    command: (file) => [
      ...(shape.launcher?.() ?? []),
      process.execPath,
      ...profile,
      ...probe,
      program,
      "start-foreground",
      file,
    ],
  };
}

/** Describes the sides for the report. */
export function describeSides({ suite, subjects, baseline }: BenchOptions): Record<string, string> {
  return {
    menagerie: JSON.parse(readFileSync(join(REPOSITORY, "package.json"), "utf8")).version,
    ...(subjects.includes("apache") && {
      "apache zookeeper": installedApache(suite).version,
      "apache tls": "Netty's native TLS",
    }),
    ...(subjects.includes("baseline") && { baseline: baseline! }),
  };
}
