import type { HostFiles } from "./directory/ensemble-files.ts";
import { UNIT_FILE } from "./directory/ensemble-plan.ts";
import { unitLines } from "./host-changes.ts";

const WORD = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^ \t"'\\])+/g;
const QUOTED = /"((?:\\.|[^"\\])*)"|'([^']*)'/g;

/** The files from which the host script sets the variables that systemd will give the server. */
export function serviceVariables(files: HostFiles, configDir: string): HostFiles {
  const units = Object.keys(files)
    .filter((name) => name.startsWith(UNIT_FILE))
    .sort();
  const lines = units
    .flatMap((name) => unitLines(files[name]))
    .filter(({ section }) => section === "[Service]");
  const valuesOf = (key: string): string[] => {
    const values = lines.flatMap(({ line }) => new RegExp(`^${key}\\s*=\\s*(.*)`).exec(line)?.[1] ?? []);
    // An empty value resets the list.
    return values.slice(values.lastIndexOf("") + 1).map((value) => value.replaceAll("%%", "%"));
  };
  const variables = valuesOf("Environment")
    .flatMap((value) => value.match(WORD) ?? [])
    .map((word) => word.replace(QUOTED, "$1$2").replace(/\\(["'\\ ])/g, "$1"))
    .filter((word) => /^[a-z_]\w*=/i.test(word));
  // A file that is about to be installed counts in its new version.
  const paths = valuesOf("EnvironmentFile")
    .map((value) => value.replace(/^-/, ""))
    .map((path) => Object.keys(files).find((name) => path === `${configDir}/${name}`) ?? path);
  return { ".variables": [...variables, ""].join("\n"), ".variable-files": [...paths, ""].join("\n") };
}
