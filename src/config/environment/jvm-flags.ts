import { decodeText } from "../../base/decode-text.ts";
import { ConfigError, parseFile } from "../config-error.ts";
import { readFileOnDisk } from "../load.ts";
import { rejectZeros } from "../properties.ts";
import { splitFlags } from "../settings.ts";
import { UNKNOWN, type Variables } from "./assignments.ts";

/** The variables whose flags a server applies. */
export const FLAG_VARIABLES: readonly string[] = [
  "JAVA_TOOL_OPTIONS",
  "JDK_JAVA_OPTIONS",
  "SERVER_JVMFLAGS",
  "JVMFLAGS",
  "_JAVA_OPTIONS",
];

const QUOTED = /(["'])((?:\\[\r\n]\s*|\\[^\r\n]|(?!\1)[^\\\r\n])*)\1?/g;
/** A comment or a word of an `@FILE`. */
const FILE_WORD = new RegExp(String.raw`#.*|(?:${QUOTED.source}|[^\s#"'])+`, "g");
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", f: "\f" };

/** The flags that Apache's scripts put on the command line. Later flags override earlier ones. */
export function scriptFlagsOf({
  SERVER_JVMFLAGS,
  JVMFLAGS,
  ZOO_DATADIR_AUTOCREATE_DISABLE,
}: Variables): string[] {
  return [
    ...(ZOO_DATADIR_AUTOCREATE_DISABLE ? ["-Dzookeeper.datadir.autocreate=false"] : []),
    ...splitFlags(SERVER_JVMFLAGS),
    ...splitFlags(JVMFLAGS),
  ];
}

/** A command line with the flags that a JVM adds from its environment, in the JVM's order of precedence. */
export function jvmFlagsOf(
  variables: Variables,
  commandLine: readonly string[] = scriptFlagsOf(variables),
): string[] {
  const { JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS, _JAVA_OPTIONS } = variables;
  return [
    ...splitQuoted(JAVA_TOOL_OPTIONS),
    ...splitQuoted(JDK_JAVA_OPTIONS),
    ...commandLine,
    ...splitQuoted(_JAVA_OPTIONS),
  ].flatMap(expanded);
}

/** The file that a flag names for further flags, as in `@FILE`. */
export function flagFileOf(flag: string): string | undefined {
  return /^(?:@|-XX:VMOptionsFile=)(.+)/.exec(flag)?.[1];
}

/** The flag of a file that cannot be read stays in place, and `ignoredSettings` reports it. */
function expanded(flag: string): string[] {
  const file = flagFileOf(flag);
  if (file === undefined || file.includes(UNKNOWN)) return [flag];
  let bytes: Uint8Array | undefined;
  try {
    bytes = readFileOnDisk(file);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
  }
  if (bytes === undefined) return [flag];
  const text = decodeText(bytes);
  parseFile(file, () => rejectZeros(text));
  if (flag.startsWith("@")) return splitArgumentFile(text);
  return splitQuoted(text.replace(/("[^"]*"|'[^']*')|#.*/g, "$1"));
}

/** The rules of Java's launcher: a quote ends with its line, unless a backslash continues that, and it has escapes. */
function splitArgumentFile(text: string): string[] {
  const unescaped = (quoted: string): string =>
    quoted.replace(/\\(?:[\r\n]\s*|(.))/gs, (_, character = "") => ESCAPES[character] ?? character);
  return (text.match(FILE_WORD) ?? [])
    .filter((word) => !word.startsWith("#"))
    .map((word) => word.replace(QUOTED, (_, _quote, quoted) => unescaped(quoted)));
}

/** Unlike the scripts, the JVM keeps quoted blanks and removes the quotes. */
export function splitQuoted(text = ""): string[] {
  return (text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) =>
    word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"),
  );
}
