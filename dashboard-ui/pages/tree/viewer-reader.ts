import type { Znode } from "../../../src/dashboard/shared/api.ts";
import { call, childrenOf, failureOf } from "../../state/api.ts";
import { fromBase64 } from "../../values/bytes.ts";
import { decompress } from "../../values/decompress.ts";
import { isJson } from "../../values/indent.ts";
import { childOf } from "../../values/paths.ts";
import type { Reader, ViewerZnode } from "../../viewers/viewer.ts";

/** The read-only access that viewers use. */
export const viewerReader: Reader = {
  async read(parent, names) {
    const paths = names.map((name) => childOf(parent, name));
    const znodes = await call("read", { paths });
    return Promise.all(
      znodes.flatMap((znode, index) => (znode ? decoded(paths[index]!, names[index]!, znode) : [])),
    );
  },
  children: (path) =>
    childrenOf(path).catch((error) => {
      if (["NONODE", "NOAUTH"].includes(failureOf(error).code)) return [];
      throw error;
    }),
};

async function decoded(path: string, name: string, { stat, data }: Znode): Promise<ViewerZnode> {
  const stored = fromBase64(data);
  const bytes = await decompress(stored).catch(() => stored);
  const text = new TextDecoder().decode(bytes);
  return { path, name, stat, bytes, text, json: isJson(text) ? JSON.parse(text) : {} };
}
