import { isUtf8 } from "node:buffer";
import { bufferOf } from "../../base/decode-text.ts";
import { nextTurn } from "../../base/pacing.ts";
import { textStart } from "../../base/shortened.ts";
import type { Client } from "../../client/index.ts";
import { LIMITS } from "../limits.ts";
import { type Pieces, RANGE_SIZE, type Responses } from "../shared/api.ts";
import { decodedName } from "../shared/child-names.ts";
import { readStats } from "./reads.ts";

/** ZooKeeper can only read whole values, and the table polls, so larger ones get no preview. */
const PREVIEWED_BYTES_MAX = 32 * 1024;
const PREVIEW_CHARS = 120;

/** The next range of children whose name, as stored or decoded, contains `filter` in upper or lower case. */
export async function* readChildRange(
  client: Client,
  { path, cursor, filter }: { path: string; cursor?: string | undefined; filter: string },
): AsyncIterable<Pieces["childRange"]> {
  const wanted = filter.toLowerCase();
  const matches = (name: string): boolean =>
    name.toLowerCase().includes(wanted) ||
    (name.includes("%") && decodedName(name).toLowerCase().includes(wanted));
  let scanned = 0;
  let found = 0;
  let chars = 0;
  for await (const page of client.childrenPages(path, { cursor, pageSize: RANGE_SIZE })) {
    const names = page.children.filter(matches);
    scanned += page.children.length;
    found += names.length;
    for (const name of names) chars += name.length;
    yield { names, scanned, cursor: page.cursor ?? null };
    if (found >= RANGE_SIZE || chars >= LIMITS.readBytesMax) return;
    await nextTurn();
  }
}

/** The rows of one page of the table. */
export async function readChildRows(
  client: Client,
  paths: readonly string[],
): Promise<Responses["childRows"]> {
  const stats = await readStats(client, paths);
  const small = paths.filter((_, index) => {
    const stat = stats[index]!;
    return typeof stat === "object" && stat.dataLength > 0 && stat.dataLength <= PREVIEWED_BYTES_MAX;
  });
  const results = await client.getMany(small);
  const previews = new Map(
    results.map((got, index) => [small[index], got.isOk ? previewOf(got.data) : null]),
  );
  return stats.map((stat, index) => {
    if (typeof stat === "string") return stat;
    const { dataLength, numChildren, mtime, owner } = stat;
    const preview = dataLength === 0 ? "" : (previews.get(paths[index]) ?? null);
    return { dataLength, numChildren, mtime, owner, preview };
  });
}

function previewOf(data: Uint8Array | null): string | null {
  if (data === null) return "";
  if (!isUtf8(data) || data.some((byte) => byte < 7)) return null;
  return textStart(bufferOf(data).toString("utf8", 0, 4 * PREVIEW_CHARS), PREVIEW_CHARS);
}
