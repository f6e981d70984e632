import { CliError } from "../frame/cli-error.ts";
import { type ChildrenOptions, showChildren } from "./children.ts";
import { type DataOptions, showData } from "./data.ts";
import { exportToFile } from "./export.ts";
import { showTree } from "./tree.ts";
import type { ViewContext } from "./view-context.ts";

/** The options of the commands in {@link READS}. */
export type ReadViewOptions = DataOptions & ChildrenOptions & { readonly levels?: string | undefined };

interface Read {
  readonly argsMin: number;
  readonly argsMax: number;
  /** How many levels below the path it reads, or -1 for all. */
  depth(options: ReadViewOptions): number;
  readonly needsData: boolean;
  show(path: string, options: ReadViewOptions, context: ViewContext, file?: string): Promise<object>;
}

/** The commands that read the current tree, or an earlier one with `--at`. */
export const READS: Readonly<Record<"get" | "ls" | "tree" | "export", Read>> = {
  get: { argsMin: 1, argsMax: 1, depth: () => 0, needsData: true, show: showData },
  ls: {
    argsMin: 1,
    argsMax: 1,
    depth: ({ recursive }) => (recursive ? -1 : 1),
    needsData: false,
    show: showChildren,
  },
  tree: {
    argsMin: 0,
    argsMax: 1,
    depth: ({ levels }) => parseLevels(levels) ?? -1,
    needsData: false,
    show: (path, { levels, stat }, context) => showTree(path, { levels: parseLevels(levels), stat }, context),
  },
  export: {
    argsMin: 1,
    argsMax: 2,
    depth: () => -1,
    needsData: true,
    show: (path, _options, context, file) => exportToFile(path, file, context),
  },
};

/**
 * Parses the depth limit of `-L`. Returns undefined if the option was not given.
 * @throws {@link CliError} if the value is not a number from 0 to 9999
 */
export function parseLevels(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d{1,4}$/.test(text)) throw new CliError(`-L must be a number of levels, 0 ... 9999, not "${text}"`);
  return Number(text);
}
