import { inParallel } from "../../../base/concurrency.ts";
import { nameFromEphemerals } from "../../../monitor/applications/session-names.ts";
import { ignoreFailure } from "../../../monitor/commands.ts";
import { HistoryError, type HistoryLine } from "../../../protocol/history.ts";
import { childOf, pathAndAncestors } from "../../../protocol/path.ts";
import type { HistoricalContext } from "./historical-context.ts";

/** The folders, below an application's root, whose children are the ephemerals of its processes. */
const REGISTRIES = ["brokers/ids", "live_nodes", "rs", "backup-masters"];
const ROOTS_MAX = 8;
const ENTRIES_MAX = 500;
/** All calls of a command share one abort signal, and Node warns above 10 listeners. */
const READS_AT_ONCE = 6;

/** The names of sessions, such as "Kafka broker 2". It reads with the user's rights, so ACLs apply. */
export class AuthorNames {
  readonly #names = new Map<string, string>();

  get(session: string): string | undefined {
    return this.#names.get(session);
  }

  /** Learns from a change of an ephemeral znode. */
  see(line: HistoryLine): void {
    const znode = line.type === "change" ? (line.after ?? line.before) : null;
    if (line.type === "change" && znode?.mode === "ephemeral")
      this.#add(znode.stat.ephemeralOwner, line.path);
  }

  /** Learns the present and former members of the applications that `path` belongs to. Failures only cost names. */
  async load(path: string, { client, sendQuery }: HistoricalContext): Promise<void> {
    if (client === undefined) return;
    const roots = pathAndAncestors(path).reverse();
    const readOwner = async (entry: string): Promise<void> => {
      const result = await client.getAcl(entry).catch(ignoreFailure);
      if (result !== undefined) this.#add(String(result.stat.ephemeralOwner), entry);
    };
    const entriesOf = async (folder: string): Promise<string[] | undefined> => {
      const stat = await client.exists(folder).catch(ignoreFailure);
      if (!stat || stat.numChildren > ENTRIES_MAX) return undefined;
      return (await client.children(folder).catch(ignoreFailure))?.children.map((name) =>
        childOf(folder, name),
      );
    };
    const places = roots.slice(0, ROOTS_MAX);
    const folders = places.flatMap((root) => REGISTRIES.map((name) => childOf(root, name)));
    const lists = await inParallel(folders, entriesOf, READS_AT_ONCE);
    const replicas = await inParallel(places, (root) => entriesOf(childOf(root, "replicas")), READS_AT_ONCE);
    const entries = [
      ...places.map((root) => childOf(root, "master")),
      ...lists.flatMap((list) => list ?? []),
      ...replicas.flatMap((list) => list?.map((replica) => `${replica}/is_active`) ?? []),
    ];
    const named = entries.filter((entry) => nameFromEphemerals([entry]));
    await inParallel(named, readOwner, READS_AT_ONCE);
    for (const folder of folders.filter((_, at) => lists[at] !== undefined)) {
      try {
        for await (const line of sendQuery({
          queryType: "changes",
          path: folder,
          depth: 1,
          dataBytesMax: 0,
          last: ENTRIES_MAX,
        }))
          this.see(line);
      } catch (error) {
        if (!(error instanceof HistoryError)) throw error;
      }
    }
  }

  #add(session: string, path: string): void {
    const name = nameFromEphemerals([path])?.name;
    if (name !== undefined && !this.#names.has(session)) this.#names.set(session, name);
  }
}
