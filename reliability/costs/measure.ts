import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { REPOSITORY } from "../../test/support/repository/root.ts";
import { buildProduct, productOf } from "../drills/products.ts";
import { featuresFor } from "./application/features.ts";
import type { Costs } from "./costs.ts";

/** A built version of Menagerie. */
export interface Build {
  readonly checkout: string;
  readonly version: string;
  /** The names of the features that it can run. */
  readonly features: readonly string[];
}

/** `name` is a commit, which is built once, or the directory of a built checkout. */
export function openBuild(name: string): Build {
  buildProduct(name);
  const { checkout } = productOf(name);
  if (checkout === undefined) throw new Error(`${name} is not a version of Menagerie`);
  const manifest = join(checkout, "package.json");
  const features = featuresFor(createRequire(manifest)("menagerie/recipes")).map(({ name }) => name);
  return { checkout, version: JSON.parse(readFileSync(manifest, "utf8")).version, features };
}

/** Runs the scenario in a process of its own. The same build, features and seed always give the same costs. */
export async function measure(
  { checkout }: Build,
  features: readonly string[],
  seed: number,
): Promise<Costs> {
  const program = join(REPOSITORY, "reliability/costs/run.ts");
  // No other variable is passed on, because the product would take options from it.
  const env = { MENAGERIE_PLAIN_STREAMS: "true" };
  const child = spawn(process.execPath, [program, checkout, `${seed}`, ...features], {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  process.once("exit", () => child.kill());
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, "exit")]);
  if (code !== 0) throw new Error(`the application has failed on ${checkout}; its error is above`);
  return JSON.parse(output);
}
