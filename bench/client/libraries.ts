import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { REPOSITORY } from "../paths.ts";
import { EPHEMERAL_SEQUENTIAL, type Library, NO_DATA } from "./library.ts";

type Callback = (error: Error | null, value: unknown) => void;

/** Promisifies a callback-style call, as an application would. */
function promised(start: (done: Callback) => void): Promise<unknown> {
  return new Promise((resolve, reject) => start((error, value) => (error ? reject(error) : resolve(value))));
}

/** The npm clients have no lock. They make only the three calls of the textbook recipe, without error recovery. */
function textbookLocker(
  create: (prefix: string) => Promise<unknown>,
  list: Library["list"],
  remove: (path: string) => Promise<unknown>,
): Library["locker"] {
  return (path) => async () => {
    const own = (await create(`${path}/_c_${crypto.randomUUID()}-lock-`)) as string;
    const [first] = ((await list(path)) as string[]).sort();
    if (own !== `${path}/${first}`) throw new Error(`the lock ${path} is not free`);
    await remove(own);
  };
}

/** Loads the built package, as a user would. */
async function menagerie(address: string): Promise<Library> {
  const { connect }: typeof import("../../src/client/index.ts") = await import(
    join(REPOSITORY, "dist/client.js")
  );
  const zk = await connect(address);
  return {
    get: (path) => zk.get(path),
    set: (path, data) => zk.set(path, data),
    create: (path, data) => zk.create(path, { data }),
    list: (path) => zk.children(path),
    async locker(path) {
      // The other libraries have no recipes, so ours are not loaded for the memory comparison.
      const { Lock }: typeof import("../../src/recipes/index.ts") = await import(
        join(REPOSITORY, "dist/recipes.js")
      );
      const lock = new Lock(zk, path);
      return async () => (await lock.acquire()).release();
    },
  };
}

async function nodeZookeeperClient(address: string, require: NodeJS.Require): Promise<Library> {
  const client = require("node-zookeeper-client").createClient(address);
  await new Promise<void>((resolve) => {
    client.once("connected", resolve);
    client.connect();
  });
  return {
    get: (path) => promised((done) => client.getData(path, done)),
    set: (path, data) => promised((done) => client.setData(path, data, -1, done)),
    create: (path, data) => promised((done) => client.create(path, data, done)),
    list: (path) => promised((done) => client.getChildren(path, done)),
    locker: textbookLocker(
      (prefix) => promised((done) => client.create(prefix, NO_DATA, EPHEMERAL_SEQUENTIAL, done)),
      (path) => promised((done) => client.getChildren(path, done)),
      (path) => promised((done) => client.remove(path, -1, done)),
    ),
  };
}

async function nativeZookeeper(address: string, require: NodeJS.Require): Promise<Library> {
  const ZooKeeper = require("zookeeper");
  const config = { connect: address, timeout: 30_000, debug_level: 1, host_order_deterministic: true };
  const client = new ZooKeeper(config);
  await new Promise<void>((resolve) => {
    client.once("connect", () => resolve());
    client.init(config);
  });
  return {
    get: (path) => client.get(path, false),
    set: (path, data) => client.set(path, data, -1),
    create: (path, data) => client.create(path, data, 0),
    list: (path) => client.get_children(path, false),
    locker: textbookLocker(
      (prefix) => client.create(prefix, NO_DATA, EPHEMERAL_SEQUENTIAL),
      (path) => client.get_children(path, false),
      (path) => client.delete_(path, -1),
    ),
  };
}

async function bareClient(address: string): Promise<Library> {
  const { BareClient } = await import("./bare-client.ts");
  return new Promise((resolve) => new BareClient(Number(address.split(":")[1]), resolve));
}

/** Connects with the library "menagerie", "ceiling", "native" or "javascript". */
export function openLibrary(name: string, address: string): Promise<Library> {
  if (name === "menagerie") return menagerie(address);
  if (name === "ceiling") return bareClient(address);
  const directory = join(REPOSITORY, ".cache/interop/npm/");
  if (!existsSync(directory))
    throw new Error("the npm clients are not there; run: npm run test:interop -- --install-only");
  return (name === "native" ? nativeZookeeper : nodeZookeeperClient)(address, createRequire(directory));
}
