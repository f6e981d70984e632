import { join } from "node:path";

/** scripts/bench.mjs runs the benchmarks in the repository's root. */
export const REPOSITORY = process.cwd();
/** Caches builds and downloads across runs. */
export const CACHE = join(REPOSITORY, ".cache/bench");

/** Returns the path of a program that scripts/bench.mjs has bundled. */
export const bundled = (name: string): string => join(CACHE, "dist", `${name}.mjs`);
