import { Buffer } from "node:buffer";
import { type Disk, DiskError } from "../base/ports.ts";
import { type Zxid, zxidFromHex, zxidToHex } from "../protocol/zxid.ts";
import { type LogName, pathIn } from "../storage/directory/file-names.ts";
import { filesFrom } from "../storage/log/log-reader.ts";
import { type Actor, Actors } from "./actors.ts";
import { historyDirectory, listOrEmpty } from "./history-files.ts";

const PREFIX = "sessions.";
const FILE_BYTES = 1024 * 1024;

/** Finds the user of the session that made a txn. */
export type FindActor = (session: string, zxid: Zxid) => Promise<Actor | undefined>;

/**
 * A server's extract of its audit log, kept beside the txn logs: one line for each session, identity and address. The
 * file `sessions.<zxid>` has the sessions that wrote from that zxid until the next file begins.
 */
export class ActorJournal {
  readonly #disk: Disk;
  readonly #directory: string;
  #current: { readonly path: string; readonly keys: Set<string> } | undefined;

  constructor(disk: Disk, logDir: string) {
    this.#disk = disk;
    this.#directory = historyDirectory(logDir);
  }

  /** Adds audit lines of txns from the zxid `from` on, one for each key. Calls must not overlap. @throws DiskError */
  async append(lines: ReadonlyMap<string, string>, from: Zxid): Promise<void> {
    if (lines.size === 0) return;
    const disk = this.#disk;
    this.#current ??= { path: pathIn(this.#directory, PREFIX + zxidToHex(from)), keys: new Set() };
    const { path, keys } = this.#current;
    const size = (await disk.size(path)) ?? 0;
    if (size === 0) keys.clear();
    const fresh = [...lines].filter(([key]) => !keys.has(key));
    if (fresh.length === 0) return;
    await disk.makeDirectory(this.#directory);
    const file = await (size === 0 ? disk.create(path) : disk.openWrite(path));
    // The newline comes first, so that a line that a crash has cut off cannot merge with the next one.
    await file
      .write(Buffer.from(fresh.map(([, line]) => `\n${line}`).join("")), size)
      .finally(() => file.close());
    for (const [key] of fresh) keys.add(key);
    if (size >= FILE_BYTES) this.#current = undefined;
  }

  /** Deletes the files that only concern txns before `oldest`, except for the newest that fit into `sparedBytes`. */
  async prune(oldest: Zxid, sparedBytes = 0): Promise<void> {
    const files = await this.#files();
    let bytes = 0;
    for (const { name } of files.slice(0, files.length - filesFrom(files, oldest).length).reverse()) {
      const path = pathIn(this.#directory, name);
      bytes += (await this.#disk.size(path)) ?? 0;
      if (bytes >= sparedBytes) await this.#disk.remove(path);
    }
  }

  /** Returns a lookup that holds one file in memory, and so is quick for ascending zxids. */
  async finder(): Promise<FindActor> {
    const files = await this.#files();
    let loaded: { file: LogName; actors: Actors } | undefined;
    return async (session, zxid) => {
      const [file] = filesFrom(files, zxid);
      if (file === undefined) return undefined;
      if (loaded?.file !== file) loaded = { file, actors: await this.#read(file) };
      return loaded.actors.of(session);
    };
  }

  async #read({ name }: LogName): Promise<Actors> {
    const actors = new Actors();
    try {
      const bytes = await this.#disk.readFile(pathIn(this.#directory, name));
      for (const line of Buffer.from(bytes).toString().split("\n")) actors.read(line);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
    return actors;
  }

  async #files(): Promise<LogName[]> {
    const files = (await listOrEmpty(this.#disk, this.#directory)).flatMap((name) => {
      const zxid = name.startsWith(PREFIX) ? zxidFromHex(name.slice(PREFIX.length)) : undefined;
      return zxid === undefined ? [] : [{ name, zxid }];
    });
    return files.sort((a, b) => a.zxid - b.zxid);
  }
}
