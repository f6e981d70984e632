import { build } from "esbuild";

const source = (path: string): string => new URL(`../../../src/${path}`, import.meta.url).pathname;

/**
 * Bundles programs for plain Node, against the sources, as `<outdir>/<name of the file>.mjs`. Syntax that the oldest
 * supported Node lacks is transpiled, unless `asWritten` is set.
 */
export async function bundle(
  files: readonly string[],
  outdir: string,
  { asWritten = false }: { readonly asWritten?: boolean } = {},
): Promise<void> {
  await build({
    entryPoints: [...files],
    outdir,
    entryNames: "[name]",
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    target: asWritten ? "esnext" : "node20.19",
    alias: {
      menagerie: source("client/index.ts"),
      "menagerie/recipes": source("recipes/index.ts"),
      "menagerie/testing": source("testing/index.ts"),
    },
    banner: {
      js: 'import { createRequire as __createRequire } from "node:module";\nconst require = __createRequire(import.meta.url);',
    },
  });
}
