import type { Client } from "../../client/index.ts";

/** What all recipes of one client share for each path, whichever object or view they use. */
export class PathMap<V> {
  readonly #byClient = new WeakMap<object, Map<string, V>>();

  get(client: Client, path: string): V | undefined {
    return this.#byClient.get(keyOf(client))?.get(client.chroot + path);
  }

  getOrCreate(client: Client, path: string, create: () => V): V {
    const byPath = this.#byClient.getOrInsertComputed(keyOf(client), () => new Map());
    return byPath.getOrInsertComputed(client.chroot + path, create);
  }

  delete(client: Client, path: string): void {
    this.#byClient.get(keyOf(client))?.delete(client.chroot + path);
  }
}

/** A test's stub has no key. */
function keyOf(client: Client): object {
  return client.connectionKey ?? client;
}
