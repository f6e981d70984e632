// Writes api/*.api.md, the public types of each entry point, from the declarations in dist/. With --check it writes
// nothing, and fails if a report is out of date.
//
//   node scripts/api-report.mjs [--check]
//
// API Extractor reads only declarations, with its own copy of TypeScript, so it does not depend on our version.

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { Command } from "commander";
import { createPatch } from "diff";
import { requireTool } from "./dev-tools.mjs";

const { CompilerState, Extractor, ExtractorConfig } = requireTool("@microsoft/api-extractor");
const ROOT = join(import.meta.dirname, "..");
const MANIFEST = join(ROOT, "package.json");
const { check } = new Command("api-report").option("--check", "compare instead of writing").parse().opts();

const entryPoints = Object.values(JSON.parse(readFileSync(MANIFEST, "utf8")).exports)
  .filter((entry) => entry.require !== undefined)
  .map((entry) => join(ROOT, entry.require.types));
if (!entryPoints.every(existsSync)) {
  console.error("dist/ has no types. Run `npm run build` first.");
  process.exit(1);
}

const reportNameOf = (entryPoint) => `${basename(entryPoint, ".d.cts")}.api.md`;

function configOf(entryPoint, folder) {
  const compilerOptions = {
    target: "ES2023",
    lib: ["ES2023", "ESNext.Disposable"],
    module: "NodeNext",
    types: ["node"],
    strict: true,
    skipLibCheck: true,
  };
  return ExtractorConfig.prepare({
    packageJsonFullPath: MANIFEST,
    configObject: {
      projectFolder: ROOT,
      mainEntryPointFilePath: entryPoint,
      compiler: { overrideTsconfig: { compilerOptions, files: entryPoints } },
      newlineKind: "lf",
      apiReport: {
        enabled: true,
        reportFileName: reportNameOf(entryPoint),
        reportFolder: folder,
        reportTempFolder: folder,
        // A type that an export refers to is part of the API, even if it is not exported itself.
        includeForgottenExports: true,
      },
      messages: {
        compilerMessageReporting: { default: { logLevel: "error" } },
        extractorMessageReporting: { default: { logLevel: "none" } },
        tsdocMessageReporting: { default: { logLevel: "none" } },
      },
    },
  });
}

const scratch = mkdtempSync(join(tmpdir(), "menagerie-api-"));
try {
  const compilerState = CompilerState.create(configOf(entryPoints[0], scratch), {
    additionalEntryPoints: entryPoints.slice(1),
  });
  for (const entryPoint of entryPoints) {
    const name = reportNameOf(entryPoint);
    const { succeeded } = Extractor.invoke(configOf(entryPoint, scratch), {
      compilerState,
      localBuild: true,
      messageCallback: (message) => (message.handled = message.logLevel !== "error"),
    });
    if (!succeeded) throw new Error(`API Extractor failed on ${entryPoint}`);
    const report = readFileSync(join(scratch, name), "utf8");
    const file = join(ROOT, "api", name);
    const stored = existsSync(file) ? readFileSync(file, "utf8") : "";
    if (report === stored) continue;
    if (check) {
      console.error(createPatch(`api/${name}`, stored, report));
      console.error(`api/${name} is out of date. If the change is intended, run \`npm run api\`.`);
      process.exitCode = 1;
    } else {
      mkdirSync(join(ROOT, "api"), { recursive: true });
      writeFileSync(file, report);
      console.log(`wrote api/${name}`);
    }
  }
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
