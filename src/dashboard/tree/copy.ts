import { deleteCopied } from "../../actions/delete-copied.ts";
import { isServerPath, type ReadZnode, readInSteps } from "../../actions/export/export.ts";
import { clientTarget } from "../../actions/import/client-target.ts";
import { applyImport, planImport } from "../../actions/import/import-plan.ts";
import type { Client } from "../../client/index.ts";
import { parentOf } from "../../protocol/path.ts";
import { absence, CallRejectedError } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { type CopyProgress, EXAMPLES_MAX } from "../shared/tree-api.ts";
import { LISTABLE } from "./reads.ts";
import { checkUnchanged, type Seen, tooLarge } from "./writes.ts";

interface CopyRequest extends Seen {
  readonly destination: string;
  readonly mode: "copy" | "move";
  readonly run: "preview" | "write";
}

/** Copies a subtree to a new path. A move then deletes the originals that are still as they were copied. */
export async function* copyOrMove(client: Client, request: CopyRequest): AsyncIterable<CopyProgress> {
  const { path: source, destination } = request;
  await checkPaths(client, request);
  const progress = { total: 0, ephemerals: 0, copied: 0, deleted: 0, kept: 0 };
  const [examples, warnings]: [CopyProgress["examples"][number][], string[]] = [[], []];
  const report = (): CopyProgress => ({ ...progress, examples: [...examples], warnings: [...warnings] });

  const read: ReadZnode[] = [];
  let bytes = 0;
  for await (const { found, denied } of readInSteps(client, source, LISTABLE, () => progress.ephemerals++)) {
    if (denied > 0) throw rejected(`You may not read all znodes below ${source}.`, "NOAUTH");
    progress.total = read.push(...found);
    for (const { znode, stat } of found) bytes += znode.path.length + stat.dataLength;
    if (read.length > LIMITS.subtreeZnodesMax || bytes > LIMITS.subtreeBytesMax)
      throw tooLarge(source, "menagerie copy");
    yield report();
  }
  if (read.length === 0) throw rejected(`${source} is ephemeral, so it belongs to its session.`);

  // The consumer ends this work by no longer reading.
  const { signal } = new AbortController();
  const target = clientTarget(client);
  const file = { root: source, znodes: read.map(({ znode }) => znode) };
  const plan = await planImport(target, file, { root: destination, existing: "keep", signal });
  // A move relies on every copy being its own.
  if (plan.counts.created !== read.length) throw exists(destination);
  if (request.run === "write")
    for await (progress.copied of applyImport(target, plan, signal)) yield report();
  warnings.push(...plan.warnings);
  yield report();
  if (request.run === "preview" || request.mode === "copy") return;

  const copied = read.map(({ znode: { path }, stat }) => ({ path, stat }));
  for await (const deletions of deleteCopied(client, source, destination, copied)) {
    for (const { path, reason } of deletions) {
      if (reason === undefined) progress.deleted++;
      else if (progress.kept++ < EXAMPLES_MAX) examples.push({ path, reason });
    }
    yield report();
  }
}

async function checkPaths(client: Client, request: CopyRequest): Promise<void> {
  const { path: source, destination, mode } = request;
  if (isServerPath(destination) || (mode === "move" && (source === "/" || isServerPath(source))))
    throw rejected("The root and /zookeeper belong to the servers.");
  if (mode === "move" && destination.startsWith(`${source}/`))
    throw rejected(`${source} cannot be moved into itself.`);
  await checkUnchanged(client, request, "version");
  if ((await client.getAcl(destination).catch(absence)) !== "NONODE") throw exists(destination);
  // The import would create missing ancestors with an open ACL.
  const parent = parentOf(destination)!;
  if ((await client.getAcl(parent).catch(absence)) === "NONODE")
    throw rejected(`${parent} does not exist. Create it first.`, "NONODE");
}

function exists(destination: string): CallRejectedError {
  return rejected(`${destination} already exists. Choose a new path.`, "NODEEXISTS");
}

function rejected(reason: string, code = "BADARGUMENTS"): CallRejectedError {
  return new CallRejectedError(code, `${reason} Nothing was changed.`);
}
