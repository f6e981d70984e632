import { join, resolve } from "node:path";
import { EXPORTER, scrape } from "../../test/support/clients/scrape.ts";
import type { MemberOptions } from "../../test/support/ensemble/ensemble.ts";
import { freePort } from "../../test/support/free-port.ts";
import { MAIN_CLASS } from "../../test/support/servers/apache.ts";
import type { BenchOptions, SubjectName } from "../options.ts";
import { bundled, REPOSITORY } from "../paths.ts";
import { apacheOf } from "./apache.ts";
import type { ClusterShape } from "./cluster-shape.ts";

/** The usual scrape interval of Prometheus. */
const SCRAPE_MS = 15_000;
/** Apache needs more than a heap of 2 GiB for trees beyond this size. */
const ZNODES_IN_2_GIB = 3_000_000;

function nodeSide({ cpuProfile }: BenchOptions, shape: ClusterShape, ...program: string[]): MemberOptions {
  const profile = cpuProfile === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${resolve(cpuProfile)}`];
  const probe = shape.hasStallProbe ? ["--import", bundled("stall-probe")] : [];
  return {
    kind: "menagerie",
    command: (file) => [process.execPath, ...profile, ...probe, ...program, "start-foreground", file],
  };
}

async function metricsSide(
  name: SubjectName,
  options: BenchOptions,
  shape: ClusterShape,
): Promise<MemberOptions> {
  if (name === "baseline") return nodeSide(options, shape, bundled("metrics-server"), "--without-metrics");
  const port = await freePort();
  // The timer outlives the server, so a scrape may fail.
  setInterval(() => scrape(port).catch(() => {}), SCRAPE_MS).unref();
  const config = { ...EXPORTER, "metricsProvider.httpPort": port };
  return { ...nodeSide(options, shape, bundled("metrics-server")), config };
}

/** Returns how to start one server. */
export async function sideOf(
  name: SubjectName,
  options: BenchOptions,
  shape: ClusterShape,
): Promise<MemberOptions> {
  if (name !== "apache") {
    if (options.measuresMetrics) return metricsSide(name, options, shape);
    const checkout = name === "menagerie" ? REPOSITORY : options.baseline!;
    return nodeSide(options, shape, join(resolve(checkout), "dist/bin/zk-server.js"));
  }
  const heap = (shape.znodes ?? 0) > ZNODES_IN_2_GIB ? "-Xmx4g" : "-Xmx2g";
  const { classPath } = apacheOf(options.apache);
  return {
    kind: `apache-${options.apache}`,
    command: (file) => ["java", heap, "-cp", classPath, MAIN_CLASS, file],
  };
}

/** Describes the sides that we compare with, for the report. */
export function describeCompetitors({ subjects, apache, baseline }: BenchOptions): Record<string, string> {
  return {
    ...(subjects.includes("apache") && { "apache zookeeper": apacheOf(apache).version }),
    ...(subjects.includes("baseline") && { baseline: baseline ?? "this build without metrics" }),
  };
}
