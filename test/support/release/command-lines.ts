/** Runs a command line of `menagerie`. */
export type Run = (
  args: string[],
) => Promise<{ readonly code: unknown; readonly out: string; readonly err: string }>;

/** The content of `other.cfg`: a configuration that starts, but differs from Apache in one respect. */
export const startingConfig = (directory: string): string =>
  `dataDir=${directory}/none\nclientPort=21811\nadmin.snapshot.enabled=true\n`;

/** Command lines for a running server, in order. DIR is a directory that holds `other.cfg`. */
const LINES = [
  "cli -server SERVER create /a text",
  "cli -server SERVER -verbose create /a/b",
  "cli -server SERVER --json get /a",
  "cli -server SERVER --json ls -s /a",
  "cli -server SERVER --json stat /a",
  "cli -server SERVER --json getAcl /a",
  "cli -server SERVER --json set /a other",
  "cli -server SERVER --json export /a DIR/export.json",
  "cli -server SERVER --json import DIR/export.json /imported",
  "cli -server SERVER --json setAcl -R /imported world:anyone:cdrwa",
  "cli -server SERVER --json deleteall /imported",
  "cli -server SERVER --json get /missing",
  ...[
    "get /a",
    "get /missing",
    "get",
    "get /a --bogus",
    "get /a --at 0x2",
    "ls /a",
    "ls -R /a",
    "tree /a",
    "export /a",
    "history /a",
    "history /a --last x",
    "diff /a --from 0x1",
    "undo --from 0x1 /a --dry-run",
    "stat /a",
    "create -p /c/d text",
    "create /c",
    "set /c/d other",
    "set /c/d other --if-version 7",
    "acl get /c",
    "acl set -R /c world:anyone:cdrwa",
    "copy /c /copied",
    "import DIR/export.json /imported --dry-run",
    "delete /c",
    "delete -R /c --dry-run",
    "delete -R /c",
    "move /copied /moved",
    "status",
  ].map((line) => `${line} --server SERVER --json`),
  "check DIR/other.cfg",
  "check DIR/other.cfg --json",
  "check DIR/missing.cfg",
  "version --json",
];

/** The exit code and the JSON fields of each command line, and the flags of each command. */
export async function commandLineFacts(run: Run, server: string, directory: string): Promise<string[]> {
  const facts: string[] = [];
  for (const line of LINES) {
    const args = line.split(" ").map((arg) => arg.replace("SERVER", server).replace("DIR", directory));
    const { code, out, err } = await run(args);
    // A release that lacks a command has promised nothing about it.
    if (/unknown command|^Usage: /m.test(err)) continue;
    facts.push(`${line}: exit code ${code}`);
    for (const [stream, text] of Object.entries({ out, err }))
      for (const json of text.split("\n").filter((each) => each.startsWith("{")))
        facts.push(...fieldsOf(JSON.parse(json)).map((field) => `${line}: ${stream} ${field}`));
  }
  return [...facts, ...(await flagsOf(run, []))];
}

/** Each field with its type, such as `.stat.version: number`. */
function fieldsOf(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [`: ${typeof value}`];
  if (Array.isArray(value)) return value.flatMap(fieldsOf).map((field) => `[]${field}`);
  return Object.entries(value).flatMap(([key, each]) => fieldsOf(each).map((field) => `.${key}${field}`));
}

async function flagsOf(run: Run, command: readonly string[]): Promise<string[]> {
  const { out } = await run([...command, "--help"]);
  const [own = ""] = out.split("\nExamples:");
  const flags = own.match(/(?<=^ {2}(-\w, )?)--?[\w-]+/gm) ?? [];
  const facts = flags.map((flag) => `${["menagerie", ...command].join(" ")} takes ${flag}`);
  const listed = command.length === 0 ? own : (own.split("\nCommands:")[1] ?? "");
  for (const name of new Set(listed.match(/(?<=^ {2})(?!help\b)[a-z][\w-]*(?= {2})/gm)))
    facts.push(...(await flagsOf(run, [...command, name])));
  return facts;
}
