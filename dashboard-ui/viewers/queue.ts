import { count, duration, plural } from "../values/format.ts";
import { childOf } from "../values/paths.ts";
import { type Cell, first, previewOf, type Reader, type ZnodeViewer } from "./viewer.ts";

/** The names of items in the layouts of kazoo, ZooKeeper and Curator. The group is a delayed job's due time. */
const ITEM = /^(?:entry-\d{3}-(?:(\d{13})-)?|qn-|queue-(?:[01][\dA-F]{8})?)\d{10}$/;
const DEAD_LETTER = /^entry-\d{3}-[\d-]+-[\da-f]+$/;
const PARTS = ["entries", "taken", "delayed", "dead"];

/** An item and its lock, as paths relative to the queue. */
interface Entry {
  readonly item: string;
  readonly lock: string | undefined;
  readonly name: string;
  readonly dueMs: number;
}

const isLockingQueue = (children: readonly string[]): boolean =>
  children.length > 0 && children.every((name) => PARTS.includes(name));

/** `WorkerQueue`, `LockingQueue`, `Queue` and `PriorityQueue`. Running items come first, and delayed ones last. */
export const queue: ZnodeViewer = {
  title: "Queue",
  matches: ({ path, children }) =>
    isLockingQueue(children) || (ITEM.test(children[0] ?? "") && !/\/(entries|taken)$/.test(path)),
  async load({ path, children }, reader) {
    const entries = isLockingQueue(children)
      ? [...(await lockingEntries(reader, path, "")), ...(await lockingEntries(reader, path, "delayed/"))]
      : entriesOf(children, "", () => undefined);
    const now = Date.now();
    const running = entries.filter(({ lock }) => lock !== undefined);
    const waiting = entries.filter(({ lock, dueMs }) => lock === undefined && dueMs <= now);
    const delayed = entries.filter(({ lock, dueMs }) => lock === undefined && dueMs > now);
    const shown = first([...running, ...waiting, ...delayed]);
    const read = await reader.read(
      path,
      shown.flatMap(({ item, lock }) => (lock === undefined ? [item] : [item, lock])),
    );
    const znodes = new Map(read.map((znode) => [znode.name, znode]));
    return {
      summary: `${count(running.length)} taken, ${count(waiting.length)} waiting, ${count(delayed.length)} delayed`,
      columns: ["State", "Item", "Worker", "Added"],
      total: entries.length,
      rows: shown.flatMap(({ item, lock, name, dueMs }): Cell[][] => {
        const znode = znodes.get(item);
        if (znode === undefined) return [];
        const session = znodes.get(lock ?? "")?.stat.owner ?? null;
        const state: Cell =
          lock === undefined
            ? { text: dueMs > now ? `Due in ${duration(dueMs - now)}` : "Waiting", tone: "plain" }
            : { text: "Taken", tone: "good" };
        return [
          [
            state,
            { text: previewOf(znode.text) || name, path: znode.path },
            { session },
            { since: znode.stat.ctime },
          ],
        ];
      }),
    };
  },
};

/** The jobs that a `WorkerQueue` has given up on, at the queue's path and at its `dead`. */
export const deadLetters: ZnodeViewer = {
  title: "Dead letters",
  matches: ({ path, children }) =>
    (isLockingQueue(children) && children.includes("dead")) ||
    (path.endsWith("/dead") && DEAD_LETTER.test(children[0] ?? "")),
  async load({ path, children }, reader) {
    const parent = children.includes("dead") ? childOf(path, "dead") : path;
    const ids = (await reader.children(parent)).filter((name) => DEAD_LETTER.test(name));
    const letters = await reader.read(parent, first(ids));
    const failures = await reader.read(
      parent,
      letters.map(({ name }) => `${name}/failure`),
    );
    return {
      summary: plural(ids.length, "job"),
      columns: ["Id", "Data", "Error", "Attempts", "Failed"],
      total: ids.length,
      rows: letters.map(({ name, path, text, stat }) => {
        const failure = failures.find((each) => each.name === `${name}/failure`)?.json;
        return [
          { text: name, path },
          previewOf(text),
          String(failure?.error ?? ""),
          String(failure?.attempts ?? ""),
          { since: stat.ctime },
        ];
      }),
    };
  },
};

async function lockingEntries(reader: Reader, path: string, prefix: string): Promise<Entry[]> {
  const names = await reader.children(childOf(path, `${prefix}entries`));
  const taken = new Set(await reader.children(childOf(path, `${prefix}taken`)));
  return entriesOf(names, `${prefix}entries/`, (name) =>
    taken.has(name) ? `${prefix}taken/${name}` : undefined,
  );
}

function entriesOf(
  names: readonly string[],
  prefix: string,
  lockOf: (name: string) => string | undefined,
): Entry[] {
  return names.toSorted().flatMap((name) => {
    const match = ITEM.exec(name);
    return match === null
      ? []
      : { name, item: prefix + name, lock: lockOf(name), dueMs: Number(match[1] ?? 0) };
  });
}
