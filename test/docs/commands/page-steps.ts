/** A file that a page tells its reader to write. Its name precedes the block, as in "Save this as `zoo.cfg`:". */
export interface FileStep {
  readonly kind: "file";
  readonly path: string;
  readonly text: string;
}

/** A command, with its input and the output lines that the page shows. */
export interface CommandStep {
  readonly kind: "command";
  readonly command: string;
  readonly typed: readonly string[];
  readonly shown: readonly string[];
}

export type Step = FileStep | CommandStep;

const BLOCK = /^([^\n]*)\n\n?```([\w-]+)\n(.*?)^```$/gms;
const FILE_KINDS = new Set(["properties", "ini", "dockerfile", "yaml", "json", "python", "text"]);
const PROMPT = /^\[zk: [^\]]*\] /;

/**
 * The steps of a page, in order. `sh` blocks are commands, and `console` blocks show commands after `$` with their
 * output. Any other block is a file if the line above it ends with the file's name and a colon.
 */
export function stepsOf(page: string): Step[] {
  const steps: Step[] = [];
  for (const [, above = "", kind = "", text = ""] of page.matchAll(BLOCK)) {
    if (kind === "sh") steps.push(...commandsOf(text));
    if (kind === "console") steps.push(...transcriptOf(text));
    const [, path] = /`([^`]+)`[^`]*:$/.exec(above) ?? [];
    if (FILE_KINDS.has(kind) && path !== undefined) steps.push({ kind: "file", path, text });
  }
  return steps;
}

/** Without its trailing comment. */
export function withoutComment(command: string): string {
  return command.replace(/\s+# .*$/, "");
}

/** One command per line, unless the previous line ends with a backslash. */
function commandsOf(text: string): CommandStep[] {
  const lines = text.replaceAll(/\\\n/g, "\\\0").split("\n");
  return lines
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => ({ kind: "command", command: line.replaceAll("\0", "\n"), typed: [], shown: [] }));
}

function transcriptOf(text: string): CommandStep[] {
  const parts = text.split(/^\$ /m);
  if (parts.shift() !== "") throw new Error(`a transcript begins with "$ ", and this one does not:\n${text}`);
  return parts.map((part) => {
    const [command = "", ...lines] = part.trimEnd().split("\n");
    return {
      kind: "command",
      command,
      typed: lines.filter((line) => PROMPT.test(line)).map((line) => line.replace(PROMPT, "")),
      shown: lines.filter((line) => !PROMPT.test(line) && line !== "" && line !== "…"),
    };
  });
}
