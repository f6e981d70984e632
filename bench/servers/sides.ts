import { join, resolve } from "node:path";
import { EXPORTER, scrape } from "../../test/support/clients/scrape.ts";
import { freePort } from "../../test/support/free-port.ts";
import type { BenchOptions, SubjectName } from "../options.ts";
import { bundled, REPOSITORY } from "../paths.ts";
import { apacheOf } from "./apache.ts";
import type { ClusterShape, Settings } from "./cluster-shape.ts";

/** The usual scrape interval of Prometheus. */
const SCRAPE_MS = 15_000;
const APACHE_MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
/** Apache needs more than a heap of 2 GiB for trees beyond this size. */
const ZNODES_IN_2_GIB = 3_000_000;

/** How to start the servers of one side of the comparison. */
export interface Side {
  /** The command line, up to the name of the configuration file. */
  readonly command: readonly string[];
  readonly settings?: Settings;
}

function nodeSide({ cpuProfile }: BenchOptions, shape: ClusterShape, ...program: string[]): Side {
  const profile = cpuProfile === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${resolve(cpuProfile)}`];
  const probe = shape.hasStallProbe ? ["--import", bundled("stall-probe")] : [];
  return { command: [process.execPath, ...profile, ...probe, ...program, "start-foreground"] };
}

async function metricsSide(name: SubjectName, options: BenchOptions, shape: ClusterShape): Promise<Side> {
  if (name === "baseline") return nodeSide(options, shape, bundled("metrics-server"), "--without-metrics");
  const port = await freePort();
  // The timer outlives the server, so a scrape may fail.
  setInterval(() => scrape(port).catch(() => {}), SCRAPE_MS).unref();
  const settings = { ...EXPORTER, "metricsProvider.httpPort": port };
  return { ...nodeSide(options, shape, bundled("metrics-server")), settings };
}

/** Returns how to start one server. */
export async function sideOf(name: SubjectName, options: BenchOptions, shape: ClusterShape): Promise<Side> {
  if (name !== "apache") {
    if (options.measuresMetrics) return metricsSide(name, options, shape);
    const checkout = name === "menagerie" ? REPOSITORY : options.baseline!;
    return nodeSide(options, shape, join(resolve(checkout), "dist/bin/zk-server.js"));
  }
  const heap = (shape.znodes ?? 0) > ZNODES_IN_2_GIB ? "-Xmx4g" : "-Xmx2g";
  return { command: ["java", heap, "-cp", apacheOf(options.apache).classPath, APACHE_MAIN] };
}

/** Describes the sides that we compare with, for the report. */
export function describeCompetitors({ subjects, apache, baseline }: BenchOptions): Record<string, string> {
  return {
    ...(subjects.includes("apache") && { "apache zookeeper": apacheOf(apache).version }),
    ...(subjects.includes("baseline") && { baseline: baseline ?? "this build without metrics" }),
  };
}
