import { afterAll, beforeAll } from "vitest";
import { type Client, op, parseAcl } from "../../../src/client/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";

/** A server for the tests of one file. `zk` is anonymous, and `ann` has an identity. */
export function actionWorld() {
  let roots = 0;
  let server: TestServer;
  let zk: Client;
  let ann: Client;
  const world = {
    get server() {
      return server;
    },
    get zk() {
      return zk;
    },
    get ann() {
      return ann;
    },
    /** Creates a new root with these paths below it, each with its own path as data, and returns the root. */
    async plant(...paths: string[]): Promise<string> {
      const root = `/root${roots++}`;
      await zk.multi(["", ...paths].map((path) => op.create(root + path, { data: path })));
      return root;
    },
    /** Leaves everybody but ann these permissions. */
    protect: (path: string, perms: string) => ann.setAcl(path, parseAcl(`auth::cdrwa,world:anyone:${perms}`)),
    size: async (path: string) => ((await ann.exists(path)) ? 1 + (await ann.countDescendants(path)) : 0),
  };
  beforeAll(async () => {
    server = await startTestServer();
    zk = await server.connect();
    ann = await server.connect({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  });
  afterAll(() => server[Symbol.asyncDispose]());
  return world;
}

/** A client that calls `hook` before each call of `method`, to make a concurrent change or to fail the call. */
export function intercept<Method extends keyof Client>(
  client: Client,
  method: Method,
  hook: (...args: Client[Method] extends (...args: infer Args) => unknown ? Args : never) => unknown,
): Client {
  return new Proxy(client, {
    get(target, name) {
      const value = Reflect.get(target, name);
      if (typeof value !== "function") return value;
      if (name !== method) return value.bind(target);
      return async (...args: never) => {
        await hook(...(args as Parameters<typeof hook>));
        return value.apply(target, args);
      };
    },
  });
}

/** Makes a hook act only at its first call. */
export function once(hook: () => unknown): () => unknown {
  let result: { value: unknown } | undefined;
  return () => (result ??= { value: hook() }).value;
}

/** A failure that is no rejection by the server. */
export const LOST = new Error("the connection was lost");
export const lose = () => Promise.reject(LOST);

export const NEVER_ABORTED = new AbortController().signal;
export const ABORTED = AbortSignal.abort();

export async function collect<T>(values: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const value of values) all.push(value);
  return all;
}

/** A client whose server answers inspections as Apache servers do. */
export function withoutInspections(client: Client): Client {
  return intercept(
    client,
    "get",
    (path) => path.includes("/.menagerie-inspect-") && client.get("/no/such/znode"),
  );
}
