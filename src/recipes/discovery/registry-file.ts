import { resolve } from "node:path";
import { listOf, parts, string } from "../../base/arguments/index.ts";
import { Int64, InvalidDataError, type Stat } from "../../client/index.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import { readCacheFile, writeCacheFile } from "../caches/cache-file.ts";
import type { CachedNode } from "../caches/cached-node.ts";
import type { Deadline } from "../shared/deadline.ts";
import { type ErrorSink, report } from "../shared/report.ts";
import { parseStored } from "../shared/stored-json.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { textOf, utf8 } from "../shared/znode-path.ts";
import type { Registry } from "./registry.ts";

/** Each write has the whole registry, so the changes of a large deployment share writes. */
const WRITE_PAUSE_MS = 250;

const CONTENT = parts({
  registry: string.required(),
  znodes: listOf(parts({ path: string.required(), data: string.required() }), "znodes").required(),
});

/** The file stores no Stat. */
const NO_STAT: Stat = {
  czxid: ZXID_ZERO,
  mzxid: ZXID_ZERO,
  pzxid: ZXID_ZERO,
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: Int64.ZERO,
  dataLength: 0,
  numChildren: 0,
};

/** The cache file of a service registry. Its errors are reported, because the registry works without it. */
export class RegistryFile<T> {
  readonly #file: string;
  readonly #path: string;
  readonly #registry: Registry<T>;
  readonly #errors: ErrorSink;
  #isOutdated = false;

  constructor(file: string, path: string, registry: Registry<T>, errors: ErrorSink) {
    this.#file = resolve(file);
    this.#path = path;
    this.#registry = registry;
    this.#errors = errors;
  }

  /** Resolves with undefined if the file is missing or unusable. */
  async read(): Promise<CachedNode[] | undefined> {
    try {
      const bytes = await readCacheFile(this.#file);
      if (bytes === undefined) return undefined;
      const content = parseStored(CONTENT, bytes);
      if (content?.registry !== this.#path)
        throw new InvalidDataError(
          `${this.#file} is not a cache file of the registry ${this.#path}`,
          this.#file,
        );
      return content.znodes.map(({ path, data }) => ({ path, data: utf8(data), stat: NO_STAT }));
    } catch (error) {
      report("service discovery ignores its cache file", error, this.#errors);
      return undefined;
    }
  }

  /** Writes the file now and after each change, until `deadline` is aborted. */
  async keepCurrent(deadline: Deadline): Promise<never> {
    const changed = new Wakeup(() => (this.#isOutdated = true));
    const stopListening = this.#registry.events.on(changed.notify);
    try {
      for (;;) {
        await this.#write();
        await deadline.pause(WRITE_PAUSE_MS);
        await changed.wait(deadline);
      }
    } finally {
      stopListening();
      if (this.#isOutdated) await this.#write();
    }
  }

  async #write(): Promise<void> {
    this.#isOutdated = false;
    const znodes = [...this.#registry.listed].map(([path, { node }]) => ({ path, data: textOf(node.data) }));
    await writeCacheFile(this.#file, utf8(JSON.stringify({ registry: this.#path, znodes }))).catch((error) =>
      report(`the cache file of ${this.#path} is outdated`, error, this.#errors),
    );
  }
}
