// node hover.cjs <directory of typescript> <file> <object.field>...: prints each field's editor tooltip, one per line.
const [, , tools, file, ...fields] = process.argv;
const ts = require(require.resolve("typescript", { paths: [tools] }));

const { fileExists, readFile, directoryExists, getDirectories, realpath } = ts.sys;
const service = ts.createLanguageService({
  fileExists,
  readFile,
  directoryExists,
  getDirectories,
  realpath,
  getCurrentDirectory: () => process.cwd(),
  getScriptFileNames: () => [file],
  getScriptVersion: () => "1",
  getScriptSnapshot: (name) => fileExists(name) && ts.ScriptSnapshot.fromString(readFile(name)),
  getDefaultLibFileName: ts.getDefaultLibFilePath,
  getCompilationSettings: () => ({ strict: true, module: ts.ModuleKind.NodeNext, types: [] }),
});
const text = readFile(file);
for (const field of fields) {
  const shown = service.getQuickInfoAtPosition(file, text.indexOf(field) + field.length - 1);
  console.log(ts.displayPartsToString(shown.documentation));
}
