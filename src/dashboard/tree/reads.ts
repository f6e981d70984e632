import { type WidthLimit, withData } from "../../actions/walk/paced-walk.ts";
import { bufferOf } from "../../base/decode-text.ts";
import { nextTurn } from "../../base/pacing.ts";
import { type Client, formatAcl, type GetResult, type Stat } from "../../client/index.ts";
import { validatePath } from "../../protocol/path.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { absence, CallRejectedError } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import type { Responses, StatResult, Znode, ZnodeStat } from "../shared/api.ts";

const NAMES_PER_PIECE = 5_000;

/** A Stat as JSON can carry it. */
export function statOf({ czxid, mzxid, pzxid, ephemeralOwner, ...rest }: Stat): ZnodeStat {
  const owner = ephemeralOwner.isZero() ? null : String(ephemeralOwner);
  return { ...rest, czxid: zxidText(czxid), mzxid: zxidText(mzxid), pzxid: zxidText(pzxid), owner };
}

function znodeOf({ data, stat }: GetResult): Znode {
  return { stat: statOf(stat), data: data === null ? null : bufferOf(data).toString("base64") };
}

/**
 * Uses getAcl, because older Apache servers reply to `exists` without checking the ACL. Pages probe for znodes that are
 * usually missing, so `exists` comes first: only its NONODE does not count as a failed request.
 */
export function readStats(client: Client, paths: readonly string[]): Promise<StatResult[]> {
  return Promise.all(
    paths.map(async (path) =>
      validatePath(path) === undefined && (await client.exists(path).catch(absence)) !== null
        ? client.getAcl(path).then(({ stat }) => statOf(stat), absence)
        : "NONODE",
    ),
  );
}

/** Those of the paths that the client may read. */
export async function readable(client: Client, paths: readonly string[]): Promise<Set<string>> {
  const distinct = [...new Set(paths)];
  const stats = await readStats(client, distinct);
  return new Set(distinct.filter((_, index) => typeof stats[index] !== "string"));
}

/** One znode with its ACL. */
export async function readZnode(client: Client, path: string): Promise<Responses["znode"]> {
  const [result, { acl, stat }] = await Promise.all([client.get(path), client.getAcl(path)]);
  // Each version must belong to the value that it guards, even if a write came between the two reads.
  const znode = znodeOf({ ...result, stat: { ...result.stat, aversion: stat.aversion } });
  return { ...znode, acl: acl.map((entry) => formatAcl([entry])) };
}

/** Several znodes; null for each one that is missing or forbidden. */
export async function readMany(client: Client, paths: readonly string[]): Promise<(Znode | null)[]> {
  const stats = await readStats(client, paths);
  const sized = paths.flatMap((path, index) =>
    typeof stats[index] === "object" ? [{ path, stat: stats[index] }] : [],
  );
  if (sized.reduce((sum, { stat }) => sum + stat.dataLength, 0) > LIMITS.readBytesMax)
    throw new CallRejectedError(
      "TOOLARGE",
      `These znodes hold more than ${LIMITS.readBytesMax} bytes. Open them one by one.`,
    );
  const znodes = new Map<string, Znode>();
  for await (const batch of withData(client, sized))
    for (const found of batch) znodes.set(found.path, znodeOf(found));
  return paths.map((path) => znodes.get(path) ?? null);
}

/** Rejects listing a znode whose list of children would keep a server busy for long. */
function checkListable(path: string, { numChildren }: Pick<Stat, "numChildren">): void {
  if (numChildren <= LIMITS.childrenMax) return;
  const message = `${path} has ${numChildren} children, and the dashboard lists at most ${LIMITS.childrenMax} at once. Use the table of children, or enter the path of a child.`;
  throw new CallRejectedError("TOOLARGE", message);
}

/** Makes a walk fail at its end if it has visited a znode that is too wide to list. */
export const LISTABLE: WidthLimit = {
  childrenMax: LIMITS.childrenMax,
  onExceeded: ({ path, stat }) => checkListable(path, stat),
};

/** The names of the children in pieces, in no particular order. The browser sorts them. */
export async function* readChildren(client: Client, path: string): AsyncIterable<readonly string[]> {
  const stat = await client.exists(path);
  if (stat === null) throw new CallRejectedError("NONODE", `${path} does not exist.`);
  checkListable(path, stat);
  for await (const { children } of client.childrenPages(path, { pageSize: NAMES_PER_PIECE })) {
    await nextTurn();
    if (children.length > 0) yield children;
  }
}
