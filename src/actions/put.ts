import type { Client, Stat } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";

/** Replaces the data of a znode, or creates it with the open ACL. With `parents` it creates missing ancestors too. */
export async function createOrReplace(
  client: Client,
  path: string,
  data: string | Uint8Array | null,
  { parents }: { readonly parents: boolean },
): Promise<{ readonly stat: Stat; readonly isCreated: boolean }> {
  const replace = async () => ({ stat: await client.set(path, data), isCreated: false });
  try {
    return await replace();
  } catch (error) {
    if (!isCode(error, "NONODE")) throw error;
  }
  try {
    const { stat } = await client[parents ? "createAll" : "create"](path, { data });
    return { stat, isCreated: true };
  } catch (error) {
    // Another client has created it between the two requests.
    if (isCode(error, "NODEEXISTS")) return replace();
    throw error;
  }
}
