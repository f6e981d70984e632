import { PATHS_MAX, type Znode } from "../../../src/dashboard/shared/api.ts";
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
    const znodes = await readAll(paths);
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

/** A call has limits for the number of paths and for their data. */
async function readAll(paths: readonly string[], size = PATHS_MAX): Promise<(Znode | null)[]> {
  const znodes: (Znode | null)[] = [];
  for (let at = 0; at < paths.length; at += size) {
    const batch = paths.slice(at, at + size);
    const inParts = (error: unknown) =>
      size === PATHS_MAX && failureOf(error).code === "TOOLARGE"
        ? readAll(batch, size / 4)
        : Promise.reject(error);
    znodes.push(...(await call("read", { paths: batch }).catch(inParts)));
  }
  return znodes;
}

async function decoded(path: string, name: string, { stat, data }: Znode): Promise<ViewerZnode> {
  const stored = fromBase64(data);
  const bytes = await decompress(stored).catch(() => stored);
  const text = new TextDecoder().decode(bytes);
  return { path, name, stat, bytes, text, json: isJson(text) ? JSON.parse(text) : {} };
}
