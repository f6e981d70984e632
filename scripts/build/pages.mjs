import { mkdir, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { build } from "esbuild";

/** The name, in `dist/vendor`, of the module that takes the place of `src/dashboard/built-pages.ts`. */
export const PAGES_MODULE = "dashboard-pages";

/**
 * Bundles the dashboard's pages into one module that holds the text of their files. A module, unlike a folder of files,
 * is still found when somebody bundles our server into their program. Returns the files of `node_modules` that are in
 * it.
 */
export async function buildPages(root, out) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [
      { in: "dashboard-ui/main.tsx", out: "dashboard" },
      { in: "dashboard-ui/styles/index.css", out: "dashboard" },
      { in: "dashboard-ui/index.html", out: "index" },
      { in: "dashboard-ui/icon.svg", out: "icon" },
    ],
    loader: { ".html": "copy", ".svg": "copy" },
    target: ["chrome123", "firefox121", "safari17.5"],
    format: "esm",
    bundle: true,
    minify: true,
    legalComments: "none",
    outdir: out,
    write: false,
    metafile: true,
    logLevel: "warning",
  });
  const files = Object.fromEntries(outputFiles.map(({ path, text }) => [basename(path), text]));
  await mkdir(join(out, "vendor"), { recursive: true });
  await writeFile(
    join(out, `vendor/${PAGES_MODULE}.cjs`),
    `module.exports = ${JSON.stringify(files, null, 1)};\n`,
  );
  return Object.keys(metafile.inputs).filter((file) => file.startsWith("node_modules/"));
}
