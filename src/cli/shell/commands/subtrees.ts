// Our own commands, which work on a whole subtree.

import { existsSync } from "node:fs";
import { readSubtree } from "../../../actions/export/export.ts";
import {
  absolutePath,
  type ExportedZnode,
  type SubtreeExport,
} from "../../../actions/export/export-format.ts";
import { checkedTypedAcl } from "../../../actions/set-acl.ts";
import { byCodeUnit, levelOrder, walk } from "../../../actions/walk/walk.ts";
import { aclToEntries, dataOf, isSameData } from "../../../actions/znode-values.ts";
import { IN_FLIGHT_MAX, inParallel, inParallelBySize } from "../../../base/concurrency.ts";
import { matchesGlob } from "../../../base/glob.ts";
import { counted } from "../../../base/text.ts";
import { parseAcl } from "../../../client/acl.ts";
import type { Client } from "../../../client/client.ts";
import { nameOf, parentOf } from "../../../protocol/path.ts";
import { printableData } from "../../../tools/printable.ts";
import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { byteCount } from "../../print/byte-count.ts";
import { dataText } from "../../print/data-text.ts";
import { CommandConnection } from "../../session/connection.ts";
import { guardedClient } from "../../session/guarded-client.ts";
import { exportToFile } from "../../views/export.ts";
import { readExport } from "../../views/export-input.ts";
import { runImport } from "../../views/import.ts";
import { parseLevels, READS } from "../../views/reads.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import type { OptionRow } from "../parsing/option-parser.ts";

const LEVELS_OPTION: OptionRow = { name: "L", description: "levels", hasValue: true };

/** `tree [-L levels] [-s] path`: draws a subtree. `-s` adds each znode's size and version. */
export const tree: ShellCommand = {
  options: { rows: [LEVELS_OPTION, { name: "s", description: "sizes and versions" }] },
  argsMin: 0,
  argsMax: 1,
  run: async (args, context) =>
    READS.tree.show(
      checkPath(args.args[0] ?? "/"),
      { levels: args.value("L"), stat: args.has("s") },
      context,
    ),
};

interface Usage {
  path: string;
  depth: number;
  /** The total data size of this znode and its descendants. */
  bytes: number;
  /** The number of znodes in the subtree, including this one. */
  znodes: number;
}

/** `du [-L levels] path`: prints the data size and znode count of each subtree, one level deep by default. */
export const du: ShellCommand = {
  options: { rows: [LEVELS_OPTION] },
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const root = checkPath(args.args[0] ?? "/");
    const levels = parseLevels(args.value("L")) ?? 1;
    const visited = await walk(context.client, root, { signal: context.signal, onDenied: () => undefined });
    const usage = new Map<string, Usage>();
    for (const { path, depth } of visited.values()) usage.set(path, { path, depth, bytes: 0, znodes: 1 });
    await inParallel(
      visited.keys(),
      async (path) => {
        const stat = await context.client.exists(path);
        usage.get(path)!.bytes = stat?.dataLength ?? 0;
      },
      IN_FLIGHT_MAX,
    );
    const deepestFirst = [...usage.values()].sort((a, b) => b.depth - a.depth);
    for (const { path, depth, bytes, znodes } of deepestFirst) {
      const parent = depth === 0 ? undefined : usage.get(parentOf(path)!);
      if (parent === undefined) continue;
      parent.bytes += bytes;
      parent.znodes += znodes;
    }
    const shown = levelOrder(visited, root)
      .map((path) => usage.get(path)!)
      .filter(({ depth }) => depth <= levels);
    for (const { path, bytes, znodes } of shown)
      context.out(`${byteCount(bytes).padStart(10)} ${String(znodes).padStart(8)}  ${path}`);
    return shown.map(({ path, bytes, znodes }) => ({ path, bytes, znodes }));
  },
};

/** `find path [-name pattern] [-data text] [-L levels] [-e]`: prints the znodes that match all conditions. */
export const find: ShellCommand = {
  options: {
    rows: [
      { name: "name", description: "pattern of the name: * any characters, ? one", hasValue: true },
      { name: "data", description: "text that the data contains", hasValue: true },
      LEVELS_OPTION,
      { name: "e", description: "ephemeral znodes only" },
    ],
  },
  argsMin: 1,
  async run(args, context) {
    const root = checkPath(args.args[0]!);
    const depthMax = parseLevels(args.value("L")) ?? Number.POSITIVE_INFINITY;
    const onDenied = (path: string): void => context.err(`${path}: not readable`);
    const visited = await walk(context.client, root, {
      depthMax,
      onDenied,
      readsSizes: true,
      signal: context.signal,
    });
    const pattern = args.value("name");
    const named = levelOrder(visited, root).filter(
      (path) => pattern === undefined || matchesGlob(pattern, nameOf(path)),
    );
    const text = args.value("data");
    const kept = new Set<string>();
    await inParallelBySize(
      named,
      (path) => visited.get(path)!.dataLength,
      async (path) => {
        context.signal.throwIfAborted();
        if (await holds(context.client, path, text, args.has("e"))) kept.add(path);
      },
    );
    const paths = named.filter((path) => kept.has(path));
    for (const path of paths) context.out(path);
    return { path: root, paths };
  },
};

async function holds(
  client: Client,
  path: string,
  text: string | undefined,
  isEphemeralOnly: boolean,
): Promise<boolean> {
  if (isEphemeralOnly) {
    const stat = await client.exists(path);
    if (stat === null || stat.ephemeralOwner.isZero()) return false;
  }
  if (text === undefined) return true;
  const found = await client.get(path).catch(() => undefined);
  return found !== undefined && found.data !== null && dataText(found.data).includes(text);
}

/** `export path [file]`: writes a subtree as JSON to a file or to standard output. Ephemeral znodes are skipped. */
export const exportTree: ShellCommand = {
  argsMin: 1,
  argsMax: 2,
  run: async ({ args: [path = "", file] }, context) => exportToFile(checkPath(path), file, context),
};

/**
 * `import file [path] [-f|-k] [-n]`: restores an export at its original path or at `path`. Existing znodes with other
 * data need `-f` or `-k`. `-n` is a dry run. Every write is checked before the first is made.
 */
export const importTree: ShellCommand = {
  options: {
    rows: [
      { name: "f", description: "overwrite the data of znodes that exist" },
      { name: "k", description: "keep the znodes that exist with other data" },
      { name: "n", description: "change nothing, only check and count" },
      { name: "-acl", description: "the ACL of all new znodes", hasValue: true },
      { name: "-widen-acls", description: "confirm that znodes become open to more clients" },
    ],
  },
  argsMin: 1,
  argsMax: 2,
  async run(args, context) {
    const [file = "", path] = args.args;
    if (args.has("f") && args.has("k")) throw new CliError("Give -f or -k, not both.");
    const exported = await readExport(file, context.err);
    const root = checkPath(path ?? exported.root);
    const acl = args.value("-acl");
    const request = {
      root,
      overwrite: args.has("f"),
      keepExisting: args.has("k"),
      dryRun: args.has("n"),
      acl: acl === undefined ? undefined : aclToEntries(checkedTypedAcl(parseAcl(acl), root)),
      consent: { widenAcls: args.has("-widen-acls"), prompt: context.shell.options.prompt },
    };
    return {
      file,
      ...(await runImport("import", exported, request, context, { overwrite: "-f", keepExisting: "-k" })),
    };
  },
};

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
  async run(args, context) {
    const [path = "", other = ""] = args.args;
    const here = await readSubtree(context.client, checkPath(path), () => undefined, context.signal);
    const there = await readOther(other, path, context);
    const differences = [...compare(here, there)];
    for (const difference of differences) print(difference, path, args.has("d"), context);
    context.emit({ path, other, differences });
    if (differences.length > 0) throw new CliError(counted(differences.length, "difference"));
    context.out("No differences");
    return undefined;
  },
};

async function readOther(
  other: string,
  path: string,
  { shell, signal }: CommandContext,
): Promise<SubtreeExport> {
  if (existsSync(other)) return readExport(other);
  if (!/^[^/\s]+:\d+/.test(other))
    throw new CliError(
      `"${other}" is neither a file nor host:port: export a subtree first, or name a server`,
    );
  const { open, timeoutMs } = shell.options;
  const connection = new CommandConnection(other, open);
  try {
    await connection.ready(timeoutMs, undefined, signal);
    return await readSubtree(guardedClient(connection, timeoutMs, signal), path, () => undefined, signal);
  } finally {
    await connection.close();
  }
}

function* compare(here: SubtreeExport, there: SubtreeExport): Iterable<Difference> {
  const left = new Map(here.znodes.map((znode) => [znode.path, znode]));
  const right = new Map(there.znodes.map((znode) => [znode.path, znode]));
  const paths = [...new Set([...left.keys(), ...right.keys()])].sort(byCodeUnit);
  for (const path of paths) {
    const a = left.get(path);
    const b = right.get(path);
    if (a === undefined) yield { path, sign: "+" };
    else if (b === undefined) yield { path, sign: "-" };
    else yield* compareZnodes(path, a, b);
  }
}

function* compareZnodes(path: string, a: ExportedZnode, b: ExportedZnode): Iterable<Difference> {
  const here = dataOf(a);
  const there = dataOf(b);
  if (!isSameData(here, there)) yield { path, sign: "~", here: dataText(here), there: dataText(there) };
  const mine = a.acl?.join(",");
  const yours = b.acl?.join(",");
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
