import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";

/** One block of a stream of server-sent events. */
export interface StreamBlock {
  readonly id: string;
  readonly event?: string;
  readonly data?: string;
}

/** Reads server-sent events. The socket is read only as fast as the blocks are consumed. */
export async function* eventStream(
  url: string,
  headers: Record<string, string> = {},
  signal?: AbortSignal,
): AsyncGenerator<StreamBlock, void, undefined> {
  const request = get(url, { agent: false, headers: { accept: "text/event-stream", ...headers }, signal });
  const [response] = (await once(
    request.on("error", () => {}),
    "response",
  )) as [IncomingMessage];
  let rest = "";
  for await (const chunk of response.setEncoding("utf8")) {
    const blocks = (rest + chunk).split("\n\n");
    rest = blocks.pop()!;
    for (const block of blocks)
      yield Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/s)));
  }
  if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}: ${rest}`);
}

/** The next `count` values of an iterator, which stays open. */
export async function take<T>(values: AsyncIterator<T>, count: number): Promise<T[]> {
  const taken: T[] = [];
  while (taken.length < count) {
    const next = await values.next();
    if (next.done) throw new Error(`the iterator ended after ${JSON.stringify(taken)}`);
    taken.push(next.value);
  }
  return taken;
}
