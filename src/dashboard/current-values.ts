import { valuePreviewOf } from "../admin/value-preview.ts";
import type { Client } from "../client/index.ts";
import { zxidText } from "../protocol/zxid.ts";
import { absence } from "./failure.ts";
import type { ZnodeChange } from "./shared/api.ts";

const READS_MAX = 50;
const DATA_BYTES_MAX = 65_536;

/** Watch events carry no data. So this reads the newest changed znodes, and adds each value that is still current. */
export async function withCurrentValues(
  client: Client,
  changes: readonly ZnodeChange[],
): Promise<ZnodeChange[]> {
  const latest = new Map(changes.map((change) => [change.path, change]));
  const wanted = new Set([...latest.values()].filter(({ kind }) => kind !== "deleted").slice(-READS_MAX));
  const withValue = async (change: ZnodeChange): Promise<ZnodeChange> => {
    const found = await client.getAcl(change.path).catch(absence);
    if (typeof found === "string" || found.stat.dataLength > DATA_BYTES_MAX) return change;
    const result = await client.get(change.path).catch(absence);
    // Servers before 3.9 send no zxid with an event, so a newer value cannot be ruled out there.
    if (typeof result === "string" || (change.zxid !== null && change.zxid !== zxidText(result.stat.mzxid)))
      return change;
    return { ...change, value: valuePreviewOf(result.data) };
  };
  return Promise.all(changes.map((change) => (wanted.has(change) ? withValue(change) : change)));
}
