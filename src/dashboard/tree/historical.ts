import type { SendQuery } from "../../actions/undo/last-deletion.ts";
import type { Client } from "../../client/index.ts";
import type { ChangeLine, RangeLine } from "../../protocol/history.ts";
import { LIMITS } from "../limits.ts";
import type { Responses, Stop } from "../shared/api.ts";
import { queriesOf, type Work } from "../work.ts";

const STOPS_MAX = 1000;
const VERSIONS_MAX = 100;
const DELETED_MAX = 20;
/** How many changes of a znode and its children are searched for deletions. */
const SEARCHED_MAX = 10_000;
const PREVIEW_BYTES = 120;
const COMPARED_BYTES = 64 * 1024;
const COMPARED_CHANGES_MAX = 20;

/** The stops of the slider: the newest txns that changed a subtree up to `to`, and the point just before them. */
export async function readStops(
  client: Client,
  path: string,
  to: string,
  work: Work = {},
): Promise<Responses["history"]> {
  const stops: Stop[] = [];
  const notes: string[] = [];
  for await (const line of queriesOf(
    client,
    work,
  )({
    queryType: "changes",
    path,
    depth: -1,
    to,
    last: STOPS_MAX,
    dataBytesMax: 0,
  })) {
    if (line.type === "note") notes.push(line.text);
    if (line.type === "range") stops.unshift({ zxid: line.from, time: line.fromTime ?? null, changes: 0 });
    if (line.type !== "change") continue;
    const earlier = stops.at(-1)?.zxid === line.zxid ? stops.pop()!.changes : 0;
    stops.push({ zxid: line.zxid, time: line.time, changes: earlier + 1 });
  }
  return { stops, notes };
}

/** The newest changes of one znode up to `to`, newest first and without their data. */
export async function readVersions(
  client: Client,
  path: string,
  to: string,
  work: Work = {},
): Promise<Responses["versions"]> {
  const versions: ChangeLine[] = [];
  const query = {
    queryType: "changes",
    path,
    depth: 0,
    to,
    last: VERSIONS_MAX + 1,
    dataBytesMax: 0,
  } as const;
  for await (const line of queriesOf(client, work)(query)) if (line.type === "change") versions.push(line);
  return { versions: versions.slice(-VERSIONS_MAX).reverse(), hasMore: versions.length > VERSIONS_MAX };
}

/** The persistent children that the newest changes have deleted and not created again, newest first. */
export async function readDeletedChildren(
  client: Client,
  path: string,
  work: Work = {},
): Promise<Responses["deleted"]> {
  const deletions = new Map<string, ChangeLine>();
  const query = { queryType: "changes", path, depth: 1, last: SEARCHED_MAX, dataBytesMax: 0 } as const;
  let searched = 0;
  let range: RangeLine | undefined;
  for await (const line of queriesOf(client, work)(query)) {
    if (line.type === "range") range = line;
    if (line.type === "change") searched++;
    if (line.type !== "change" || line.path === path) continue;
    deletions.delete(line.path);
    if (line.kind === "delete" && line.before?.mode !== "ephemeral") deletions.set(line.path, line);
  }
  const all = [...deletions.values()].reverse();
  const next = all[DELETED_MAX];
  const since = next
    ? { from: next.zxid, fromTime: next.time }
    : searched >= SEARCHED_MAX
      ? range
      : undefined;
  return { deletions: all.slice(0, DELETED_MAX), since };
}

/** A subtree just after the txn `at`. With `after`, also the first changes between that zxid and `at`. */
export async function readHistorical(
  client: Client,
  path: string,
  at: string,
  after: string | undefined,
  work: Work = {},
): Promise<Responses["past"]> {
  const sendQuery = queriesOf(client, work);
  const [znodes, changes] = await Promise.all([
    readZnodes(sendQuery, path, at),
    after ? readChanges(sendQuery, path, after, at) : Promise.resolve<ChangeLine[]>([]),
  ]);
  // A large txn may have pushed the znode's own change out of the list.
  if (after && changes.length === COMPARED_CHANGES_MAX && !changes.some((change) => change.path === path))
    changes.unshift(...(await readChanges(sendQuery, path, after, at, 0)));
  return { znodes: znodes.slice(0, LIMITS.rowsMax), hasMore: znodes.length > LIMITS.rowsMax, changes };
}

async function readZnodes(
  sendQuery: SendQuery,
  path: string,
  at: string,
): Promise<Responses["past"]["znodes"]> {
  const znodes: Responses["past"]["znodes"][number][] = [];
  for await (const line of sendQuery({
    queryType: "state",
    path,
    depth: -1,
    at,
    dataBytesMax: PREVIEW_BYTES,
  })) {
    if (line.type === "znode" || line.type === "hidden") znodes.push(line);
    if (znodes.length > LIMITS.rowsMax) break;
  }
  return znodes;
}

async function readChanges(
  sendQuery: SendQuery,
  path: string,
  from: string,
  to: string,
  depth = -1,
): Promise<ChangeLine[]> {
  const changes: ChangeLine[] = [];
  for await (const line of sendQuery({
    queryType: "changes",
    path,
    depth,
    from,
    to,
    dataBytesMax: COMPARED_BYTES,
  })) {
    if (line.type === "change") changes.push(line);
    if (changes.length === COMPARED_CHANGES_MAX) break;
  }
  return changes;
}
