// Loads the TypeScript tables from which the reference pages are generated.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseSync, Visitor } from "rolldown/utils";
import { bundleTool, compileModule } from "../build/compile.mjs";

export const ROOT = join(import.meta.dirname, "../..");

const MODULES = [
  "admin/four-letter-words/word-table.ts",
  "admin/http/command-table.ts",
  "base/summary.ts",
  "cli/definitions/history.ts",
  "cli/definitions/index.ts",
  "cli/frame/definition.ts",
  "cli/frame/flags.ts",
  "cli/commands/history/usage.ts",
  "tools/apply/directory/systemd-units.ts",
  "cli/shell/command-table.ts",
  "config/schema.ts",
  "config/schema/auth-options.ts",
  "config/schema/no-effect-options.ts",
  "metrics/counter-table.ts",
  "metrics/gauge-table.ts",
  "metrics/omitted-metrics.ts",
  "metrics/prometheus/oversize-metrics.ts",
  "metrics/prometheus/own-metrics.ts",
  "metrics/summary-table.ts",
  "monitor/health/conditions.ts",
  "server/observability/traffic/traffic-metrics.ts",
  "tools/differences/table.ts",
];

/** Adds each row's doc comment to it as `meaning`. The text is a comment because only the manual needs it. */
const commentsOfRows = {
  name: "comments-of-rows",
  setup({ onLoad }) {
    onLoad({ filter: /(-options|word-table|http[\\/]command-table)\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, "utf8");
      const { program, comments } = parseSync(path, source);
      let contents = "";
      let done = 0;
      const copyTo = (end) => {
        contents += source.slice(done, end);
        done = end;
      };
      new Visitor({
        Property({ start, key, value, shorthand }) {
          const comment = comments.findLast(({ end }) => end <= start);
          const isInRow = start < done;
          if (
            isInRow ||
            comment?.value.startsWith("*") !== true ||
            source.slice(comment.end, start).trim() !== ""
          )
            return;
          const meaning = comment.value.replace(/\s*\n\s*\* ?|^\*/g, " ").trim();
          copyTo(value.start);
          contents += shorthand ? `${key.name}: { ...(` : "{ ...(";
          copyTo(value.end);
          contents += `), meaning: ${JSON.stringify(meaning)} }`;
        },
      }).visit(program);
      copyTo(source.length);
      return { contents: (await compileModule(contents, path)).code };
    });
  },
};

/** The commands load their implementations with `import()`, and the manual needs only their definitions. */
const withoutLazyImports = {
  name: "without-lazy-imports",
  setup({ onResolve }) {
    onResolve({ filter: /./ }, ({ kind }) => (kind === "dynamic-import" ? { external: true } : undefined));
  },
};

/** Resolves with the exports of all the modules. */
export async function loadSources() {
  const { outputFiles } = await bundleTool({
    absWorkingDir: ROOT,
    stdin: { contents: MODULES.map((path) => `export * from "./src/${path}";`).join("\n"), resolveDir: ROOT },
    packages: "bundle",
    write: false,
    // Commander is CommonJS, and a module from a data: URL has no `require` of its own.
    banner: {
      js: `const require = process.getBuiltinModule("module").createRequire(${JSON.stringify(ROOT)});`,
    },
    plugins: [commentsOfRows, withoutLazyImports],
  });
  return import(`data:text/javascript;base64,${Buffer.from(outputFiles[0].contents).toString("base64")}`);
}
