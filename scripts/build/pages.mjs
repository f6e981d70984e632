import { mkdir, writeFile } from "node:fs/promises";
import { basename, join, relative, sep } from "node:path";
import { build } from "esbuild";
import { rolldown } from "rolldown";
import { rejectUnresolved } from "../bundle-options.mjs";

const BROWSERS = ["chrome123", "firefox121", "safari17.5"];
/** Node.js has these methods and those browsers do not. The pages share modules with the server, and get no polyfills. */
const NEWER_METHODS = /\.(getOrInsert(Computed)?|toHex|toBase64)\(/;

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
      { in: "dashboard-ui/styles/index.css", out: "dashboard" },
      { in: "dashboard-ui/index.html", out: "index" },
      { in: "dashboard-ui/icon.svg", out: "icon" },
    ],
    loader: { ".html": "copy", ".svg": "copy" },
    target: BROWSERS,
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
  const chunks = (await Promise.all([buildScripts(root), buildWorker(root)])).flat();
  for (const { fileName, code } of chunks) {
    const [call] = NEWER_METHODS.exec(code) ?? [];
    if (call) throw new Error(`the dashboard's ${fileName} calls ${call}), which its oldest browsers lack`);
    files[fileName] = code;
  }
  await mkdir(join(out, "vendor"), { recursive: true });
  await writeFile(
    join(out, `vendor/${PAGES_MODULE}.cjs`),
    `module.exports = ${JSON.stringify(files, null, 2)};\n`,
  );
  const modules = chunks.flatMap(({ moduleIds }) =>
    moduleIds.map((id) => relative(root, id).replaceAll(sep, "/")),
  );
  return [...Object.keys(metafile.inputs), ...modules].filter((file) => file.startsWith("node_modules/"));
}

/**
 * Bundles the scripts. esbuild would move the code that on-demand chunks share with the entry into a further file, and
 * so add a request to the first view. The hash keeps a page that outlives an upgrade from loading a newer chunk.
 */
function buildScripts(root) {
  return bundleScript(
    root,
    { dashboard: "dashboard-ui/main.tsx" },
    {
      format: "esm",
      // Without this group, whether shared code stays in the entry depends on the order of the imports.
      codeSplitting: { groups: [{ name: "dashboard", tags: ["$initial"] }] },
      chunkFileNames: "chunks/[name]-[hash].js",
    },
  );
}

/** The worker that checks JSON Schemas has no document, so it must not share a chunk with the pages. */
function buildWorker(root) {
  return bundleScript(root, { "chunks/schema-worker": "dashboard-ui/schemas/worker.ts" }, { format: "iife" });
}

async function bundleScript(root, input, outputOptions) {
  const bundle = await rolldown({
    cwd: root,
    input,
    platform: "browser",
    preserveEntrySignatures: false,
    tsconfig: join(root, "dashboard-ui/tsconfig.json"),
    transform: { target: BROWSERS },
    onLog: rejectUnresolved,
  });
  const { output } = await bundle.generate({ minify: true, comments: false, ...outputOptions });
  await bundle.close();
  return output;
}
