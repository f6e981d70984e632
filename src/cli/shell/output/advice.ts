import { existsSync } from "node:fs";
import { nearest } from "../../../base/edit-distance.ts";
import { parentOf } from "../../../protocol/path.ts";
import { type CliError, UsageError } from "../../frame/cli-error.ts";
import { COMMANDS, commandNamed, WRITE_COMMANDS } from "../command-table.ts";
import { parseOptions } from "../parsing/option-parser.ts";
import { lineOf } from "../parsing/tokenize.ts";
import { fullWidthAdvice, withoutTypographicQuotes } from "./full-width.ts";

/** The context needed to suggest a correction. */
export interface AdviceContext {
  readonly exists: (path: string) => Promise<boolean>;
  /** True if the line came from the prompt or a script, and false if it came from the program's arguments. */
  readonly isSession: boolean;
}

/** Suggests what to type instead of a failed command. Resolves with undefined if there is no suggestion. */
export async function adviceFor(
  error: CliError,
  line: readonly string[],
  { exists, isSession }: AdviceContext,
): Promise<string | undefined> {
  const [name = "", ...args] = line;
  const row = commandNamed(name);
  if (row === undefined) return fullWidthAdvice(name, "command") ?? otherCommand(name, args, isSession);
  const swapped = swappedFile(name, args);
  if (swapped !== undefined) return swapped;
  if (error instanceof UsageError) return otherWord(error, line) ?? `${name} ${row.usage}`;
  if (name === "help") return lineOf(["help", ...nearName(args[0] ?? "")]);
  const { options } = await row.load();
  const [path = "", ...rest] = parseOptions(args, options).args;
  switch (error.code) {
    case "NONODE":
      return fullWidthAdvice(path, "path") ?? (await missingZnode(line, path, rest, exists));
    case "NODEEXISTS":
      // The first argument of another command, such as an import's file, is not the znode that exists.
      if (name !== "create") return undefined;
      // Hints get pasted, so none overwrites or deletes. This znode may belong to a live master.
      return lineOf(parseOptions(args, options).has("e") ? ["stat", "-w", path] : ["get", path]);
    case "NOAUTH":
      if (name.endsWith("quota")) return "an administrator's login, such as the admin.env of menagerie init";
      return `addauth digest USER:PASSWORD${isSession ? "" : " in an interactive shell"}, for a user who has the permission`;
    case "NOTEMPTY":
      return lineOf(["ls", path]);
    case "BADVERSION":
      return `${lineOf(["stat", path])}: its dataVersion is the version to give`;
    case "INVALIDACL":
      return validAcl(line, rest);
    case "UNIMPLEMENTED":
      return name === "create" && line.includes("-t") ? onTheServers("extendedTypesEnabled=true") : undefined;
    case "RECONFIGDISABLED":
      return onTheServers("reconfigEnabled=true");
    default:
      return undefined;
  }
}

function onTheServers(setting: string): string {
  return `${setting} in the zoo.cfg of every server, then run this command again`;
}

/** Rewrites a command so that the arguments in `data` become one quoted argument. */
export function withQuotedData(line: readonly string[], data: readonly string[]): string {
  const rest = [...data];
  return lineOf(
    line.flatMap((arg) => {
      if (arg !== rest[0]) return arg;
      rest.shift();
      return rest.length + 1 === data.length ? withoutTypographicQuotes(data.join(" ")) : [];
    }),
  );
}

/** Maps names from client libraries and system shells to the equivalent command. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  exists: "stat",
  getData: "get",
  cat: "get",
  getChildren: "ls",
  dir: "ls",
  ll: "ls",
  cd: "ls",
  setData: "set",
  update: "set",
  rm: "delete",
  del: "delete",
  rmdir: "delete",
  mkdir: "create",
  touch: "create",
  auth: "addauth",
};

/** Whether this is what client libraries call one of the commands. */
export function isLibraryName(name: string): boolean {
  return ["exists", "getData", "setData", "getChildren"].includes(name);
}

function otherCommand(name: string, args: readonly string[], isSession: boolean): string | undefined {
  if (/^[^/\s]+:\d+(,|\/|$)/.test(name))
    return lineOf(isSession ? ["connect", name] : ["-server", name, ...args]);
  const known = Object.hasOwn(OTHER_NAMES, name) ? OTHER_NAMES[name] : undefined;
  if (known === undefined) {
    const near = nearName(name);
    if (near.length === 0) return undefined;
    // A guess must not complete a command that overwrites or deletes.
    return lineOf(
      WRITE_COMMANDS.has(near[0]!) && near[0] !== "create" ? ["help", ...near] : [...near, ...args],
    );
  }
  if (WRITE_COMMANDS.has(known) && known !== "create")
    return `help ${known === "delete" && args.some((arg) => /^-\w*[rR]/.test(arg)) ? "deleteall" : known}`;
  // Drop the other program's options, which mean nothing here.
  return lineOf([known, ...args.filter((arg) => !arg.startsWith("-"))]);
}

/** Returns the most similar command name as a one-element array, or an empty array if none is similar. */
function nearName(name: string): string[] {
  const names = COMMANDS.filter(({ origin }) => origin !== "old").map((row) => row.name);
  const near = nearest(name, names);
  return near === undefined ? [] : [near];
}

/** Detects swapped arguments: `import` takes the file before the path, whereas `diff` takes it after. */
function swappedFile(name: string, args: readonly string[]): string | undefined {
  const [first = "", second = ""] = args.filter((arg) => !arg.startsWith("-"));
  if (first === "") return undefined;
  const isSwapped =
    (name === "import" && existsSync(second) && !existsSync(first)) ||
    (name === "diff" && existsSync(first) && second.startsWith("/"));
  if (isSwapped) return lineOf([name, second, first]);
  return name === "import" && !existsSync(first) ? `import ${commandNamed(name)!.usage}` : undefined;
}

function otherWord({ wrong, right }: UsageError, line: readonly string[]): string | undefined {
  if (wrong === undefined) return undefined;
  const fullWidth = fullWidthAdvice(wrong, "argument");
  if (fullWidth !== undefined) return fullWidth;
  const meant = line[0] === "ls" && /^-\w*l/.test(wrong) ? "-s" : right;
  if (meant !== undefined) return lineOf(line.map((arg) => (arg === wrong ? meant : arg)));
  // The unknown option may be data that starts with a dash, which needs `--` before it.
  const pathAt = line.findIndex((arg) => arg.startsWith("/"));
  const isData = ["create", "set"].includes(line[0]!) && pathAt > 0 && line.indexOf(wrong) === pathAt + 1;
  return isData ? lineOf([...line.slice(0, pathAt), "--", ...line.slice(pathAt)]) : undefined;
}

async function missingZnode(
  line: readonly string[],
  path: string,
  rest: readonly string[],
  exists: (path: string) => Promise<boolean>,
): Promise<string | undefined> {
  if (line[0] === "create") return missingParents(path, exists);
  return line[0] === "set" && !line.includes("-b") ? lineOf(["create", path, rest[0]!]) : undefined;
}

async function missingParents(
  path: string,
  exists: (path: string) => Promise<boolean>,
): Promise<string | undefined> {
  const missing: string[] = [];
  for (let at = parentOf(path); at !== undefined && at !== "/"; at = parentOf(at)) {
    if (await exists(at)) break;
    missing.unshift(lineOf(["create", at]));
  }
  return missing.length === 0 ? undefined : missing.join(", then ");
}

/** Suggests a fix for an invalid ACL. `rest` is the arguments after the path: data and ACL, or for setAcl the ACL. */
function validAcl(line: readonly string[], rest: readonly string[]): string {
  const isSetAcl = line[0] === "setAcl";
  const acl = (isSetAcl ? rest[0] : rest[1]) ?? "";
  const fullWidth = fullWidthAdvice(acl, "acl");
  if (fullWidth !== undefined) return fullWidth;
  if (acl.startsWith("auth:")) return "addauth digest user:password, then run this command again";
  if (!isSetAcl && acl === "world:anyone")
    return lineOf(line.map((arg) => (arg === acl ? `${acl}:cdrwa` : arg)));
  if (isSetAcl || acl.includes(":"))
    return "an ACL of the form scheme:id:perms, such as digest:user:hash:cdrwa";
  return withQuotedData(line, rest);
}
