// Generates the API reference from the documentation comments of the package's entry points.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Application } from "typedoc";
import { API, PAGES, ROOT } from "./paths.mjs";

const { paths } = JSON.parse(readFileSync(join(ROOT, "tsconfig.json"), "utf8")).compilerOptions;

/** The entry points, as users import them, with the folder that has their source and their API pages. */
export const ENTRY_POINTS = Object.entries(paths)
  .filter(([, [file]]) => file.startsWith("./src/"))
  .map(([name, [file]]) => ({ name, file, folder: file.split("/").at(-2) }));

export async function writeApiPages() {
  const app = await Application.bootstrapWithPlugins({
    entryPoints: ENTRY_POINTS.map(({ file }) => join(ROOT, file).replaceAll("\\", "/")),
    tsconfig: join(ROOT, "tsconfig.build.json"),
    plugin: [import.meta.resolve("typedoc-plugin-markdown")],
    out: join(PAGES, API),
    readme: "none",
    // `npm run typecheck` does this, with a newer compiler.
    skipErrorChecking: true,
    excludeInternal: true,
    excludeExternals: true,
    disableSources: true,
    validation: { notExported: false },
    // A link to a symbol that exists but is not exported becomes text.
    externalSymbolLinkMappings: { menagerie: { "*": "#" } },
    entryFileName: "index",
    membersWithOwnFile: ["Class"],
    groupOrder: ["Functions", "Classes", "Constructors", "Methods", "*"],
    pageTitleTemplates: {
      module: ({ name }) => ENTRY_POINTS.find(({ folder }) => folder === name).name,
      member: "{name}",
    },
    hidePageHeader: true,
    hideBreadcrumbs: true,
    useCodeBlocks: true,
    expandParameters: true,
    sanitizeComments: true,
    parametersFormat: "table",
    interfacePropertiesFormat: "table",
    classPropertiesFormat: "table",
    typeDeclarationFormat: "table",
    tableColumnSettings: {
      hideDefaults: true,
      hideInherited: true,
      hideModifiers: true,
      hideOverrides: true,
    },
  });
  const project = await app.convert();
  if (project === undefined) throw new Error("TypeDoc could not read the sources");
  app.validate(project);
  await app.generateOutputs(project);
  if (app.logger.hasErrors() || app.logger.hasWarnings()) throw new Error("TypeDoc reported problems");
}
