import { pacedWalk, withData } from "../../actions/walk/paced-walk.ts";
import type { WalkStep } from "../../actions/walk/walk-step.ts";
import { bufferOf } from "../../base/decode-text.ts";
import type { Client } from "../../client/index.ts";
import { nameOf } from "../../protocol/path.ts";
import { decodedPath } from "../shared/child-names.ts";
import { LISTABLE } from "./reads.ts";

/**
 * Finds the znodes whose name, and optionally data, contains a text, in upper or lower case. A text with a slash is
 * looked for in the whole path. A name matches as it is stored, and as the pages show it. There are no regular
 * expressions, because a bad one could stall the server.
 */
export async function* search(
  client: Client,
  text: string,
  scope: "names" | "data",
): AsyncIterable<WalkStep<string>> {
  const wanted = text.toLowerCase();
  const isNamed = (path: string): boolean => {
    const stored = wanted.includes("/") ? path : nameOf(path);
    return [stored, decodedPath(stored)].some((each) => each.toLowerCase().includes(wanted));
  };
  for await (const step of pacedWalk(client, "/", LISTABLE)) {
    yield { ...step, found: step.found.map(({ path }) => path).filter(isNamed) };
    if (scope === "names") continue;
    const rest = step.found.filter(({ path, stat }) => stat.dataLength > 0 && !isNamed(path));
    for await (const batch of withData(client, rest)) {
      const hits = batch.filter(
        ({ data }) => data !== null && bufferOf(data).toString().toLowerCase().includes(wanted),
      );
      yield { ...step, found: hits.map(({ path }) => path) };
    }
  }
}
