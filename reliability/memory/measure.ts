import { readFileSync } from "node:fs";
import { type Client, KeeperError, op } from "../../src/client/index.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import { fourLetterWord } from "../../test/support/servers/four-letter-word.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";

const SAMPLE_MS = 20;
const BATCH_BYTES = 500_000;
const BATCH_ZNODES_MAX = 1000;

/** The memory of a server that the kernel cannot reclaim, or 0 if it is not running. */
export function anonymousBytes(server: ServerProcess): number {
  try {
    return (
      1024 * Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${server.pid}/status`, "utf8"))?.[1] ?? 0)
    );
  } catch {
    return 0;
  }
}

/** Samples a server's memory. The returned function ends that, and gives the peak. */
export function watchPeak(server: ServerProcess): () => number {
  let peak = anonymousBytes(server);
  const timer = setInterval(() => {
    peak = Math.max(peak, anonymousBytes(server));
  }, SAMPLE_MS).unref();
  return () => {
    clearInterval(timer);
    return peak;
  };
}

/** A value of `mntr`, named without `zk_`. */
export async function metric({ port }: ServerProcess, name: string): Promise<number> {
  return Number(new RegExp(`^zk_${name}\\t(.+)$`, "m").exec(await fourLetterWord(port, "mntr", 30_000))?.[1]);
}

/** How many lines of a server's log contain a text. */
export function logged(server: ServerProcess, text: string): number {
  return server.log().split(text).length - 1;
}

/** Creates the znodes `parent/pN/kM` until `isEnough`, or until the tree is full. Returns the number of parents. */
export async function fill(
  zk: Client,
  parent: string,
  data: Buffer,
  isEnough: () => Promise<boolean>,
): Promise<number> {
  const size = Math.max(1, Math.min(BATCH_ZNODES_MAX, Math.floor(BATCH_BYTES / (data.length + 100))));
  await zk.ensurePath(parent);
  let parents = 0;
  try {
    for (; !(await isEnough()); parents++) {
      const path = `${parent}/p${parents}`;
      await zk.create(path, { data: "part" });
      await forEachIndex(4, 4, async (batch) => {
        await zk.multi(
          Array.from({ length: size }, (_, n) => op.create(`${path}/k${batch * size + n}`, { data })),
        );
      });
    }
  } catch (error) {
    if (!(error instanceof KeeperError && error.code === "APIERROR")) throw error;
  }
  return parents;
}
