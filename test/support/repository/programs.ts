import { join } from "node:path";
import { build } from "esbuild";

const ROOT = join(import.meta.dirname, "../../..");

/** Bundles the programs from the current sources into `outdir`, under the names that they have in dist/bin. */
export async function bundlePrograms(outdir: string): Promise<void> {
  await build({
    absWorkingDir: ROOT,
    entryPoints: {
      menagerie: "src/cli/main.ts",
      "plain-text": "src/cli/plain-text.ts",
      "zk-server": "src/cli/zk-server.ts",
    },
    outdir,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    banner: {
      js: 'import { createRequire as __r } from "node:module"; const require = __r(import.meta.url);',
    },
    logLevel: "error",
  });
}
