import { existsSync } from "node:fs";
import { readSubtree } from "../../../actions/export/export.ts";
import {
  absolutePath,
  type ExportedZnode,
  type SubtreeExport,
} from "../../../actions/export/export-format.ts";
import { byCodeUnit } from "../../../actions/walk/walk.ts";
import { dataOf, isSameData } from "../../../actions/znode-values.ts";
import { counted } from "../../../base/text.ts";
import { printableData } from "../../../tools/printable.ts";
import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { dataText } from "../../print/data-text.ts";
import { readExport } from "../../views/export-input.ts";
import type { CommandContext, ShellCommand } from "../command.ts";

interface Difference {
  readonly path: string;
  /** `-`: only on this server. `+`: only on the other side. `~`: different data. `@`: different ACL. */
  readonly sign: "-" | "+" | "~" | "@";
  readonly here?: string;
  readonly there?: string;
}

/**
 * `diff path file|host:port[/chroot] [-d]`: compares a subtree with an export file, or with the same path on another
 * server. It lists znodes that exist only here (`-`) or only there (`+`), or differ in data (`~`) or ACL (`@`). The
 * exit code is 1 if there are differences.
 */
export const diff: ShellCommand = {
  options: { rows: [{ name: "d", description: "print the data that differs" }] },
  argsMin: 2,
  argsMax: 2,
  async run(args, context) {
    const [path = "", other = ""] = args.args;
    const here = await readSubtree(context.client, checkPath(path), () => undefined, context.signal);
    const there = await readOther(other, path, context);
    const differences = [...compare(here, there)];
    for (const difference of differences) print(difference, path, args.has("d"), context);
    if (context.isJson) context.emit({ path, other, differences });
    if (differences.length > 0) throw new CliError(counted(differences.length, "difference"));
    context.out("No differences");
    return undefined;
  },
};

async function readOther(other: string, path: string, context: CommandContext): Promise<SubtreeExport> {
  if (existsSync(other)) return readExport(other);
  if (!/^[^/\s]+:\d+/.test(other))
    throw new CliError(
      `"${other}" is neither a file nor host:port: export a subtree first, or name a server`,
    );
  const session = await context.shell.openOther(other);
  try {
    return await readSubtree(session.client, path, () => undefined, context.signal);
  } finally {
    await session.close();
  }
}

function* compare(here: SubtreeExport, there: SubtreeExport): Iterable<Difference> {
  const left = new Map(here.znodes.map((znode) => [znode.path, znode]));
  const right = new Map(there.znodes.map((znode) => [znode.path, znode]));
  const paths = [...new Set([...left.keys(), ...right.keys()])].sort(byCodeUnit);
  for (const path of paths) {
    const [a, b] = [left.get(path), right.get(path)];
    if (a === undefined) yield { path, sign: "+" };
    else if (b === undefined) yield { path, sign: "-" };
    else yield* compareZnodes(path, a, b);
  }
}

function* compareZnodes(path: string, a: ExportedZnode, b: ExportedZnode): Iterable<Difference> {
  const [here, there] = [dataOf(a), dataOf(b)];
  if (!isSameData(here, there)) yield { path, sign: "~", here: dataText(here), there: dataText(there) };
  const [mine, yours] = [a.acl?.join(","), b.acl?.join(",")];
  if (mine !== undefined && yours !== undefined && mine !== yours)
    yield { path, sign: "@", here: mine, there: yours };
}

function print(
  { path, sign, here, there }: Difference,
  root: string,
  withData: boolean,
  context: CommandContext,
): void {
  const { red, green, yellow } = context.paint;
  const paint = sign === "-" ? red : sign === "+" ? green : yellow;
  context.out(paint(`${sign} ${absolutePath(root, path)}`));
  if (here === undefined || !withData) return;
  context.out(red(`  < ${printableData(here)}`));
  context.out(green(`  > ${printableData(there!)}`));
}
