import { readApplicationsAt, type SearchOptions, searchApplications } from "../../src/applications/search.ts";
import { type Client, op } from "../../src/client/index.ts";
import { SCAN_CHILDREN } from "../../src/protocol/children-scan.ts";
import { actionWorld, collect } from "./clients/action-world.ts";

/** The data of znodes by their relative paths, oldest first. Anything but text and bytes is stored as JSON. */
export type Znodes = Record<string, unknown>;

export const SERVER_KINDS = ["with scans", "without scans"] as const;

export const entry = (n: number, priority = 100): string =>
  `entry-${priority}-${String(n).padStart(10, "0")}`;

export function many(count: number, pathOf: (n: number) => string, data: unknown = ""): Znodes {
  return Object.fromEntries(Array.from({ length: count }, (_, n) => [pathOf(n), data]));
}

/** A view that has no scans, and lists children by name instead of by age. */
function likeApache(client: Client): Client {
  return Object.assign(client.namespace("/"), {
    [SCAN_CHILDREN]: async () => undefined,
    childrenPages: (path: string, options?: object) =>
      client.childrenPages(path, { ...options, cursor: "n" }),
  });
}

/** A server on which tests store the znodes of applications directly, in states that recipes pass through too quickly. */
export function storedApplications(kind: (typeof SERVER_KINDS)[number] = "with scans") {
  const world = actionWorld();
  let client: Client | undefined;
  const reader = (): Client => (client ??= kind === "with scans" ? world.zk : likeApache(world.zk));
  return {
    world,
    reader,
    /** Creates the znodes and their parents below a new root, and returns that root. */
    async store(znodes: Znodes): Promise<string> {
      const root = await world.plant();
      const paths = Object.keys(znodes).flatMap((path) =>
        path.split("/").map((_, at, names) => names.slice(0, at + 1).join("/")),
      );
      const creates = [...new Set(paths)].map((path) => {
        const value = znodes[path] ?? "";
        const data = typeof value === "string" || value instanceof Uint8Array ? value : JSON.stringify(value);
        return op.create(`${root}/${path}`, { data });
      });
      await Promise.all(creates.map((create) => world.zk.multi([create])));
      return root;
    },
    detail: async (path: string) => (await readApplicationsAt(reader(), path, 10_000)).details[0]!,
    async search(root: string, options?: SearchOptions) {
      const steps = await collect(searchApplications(reader(), root, options));
      const applications = steps
        .flatMap((step) => step.applications)
        .sort((a, b) => (a.path < b.path ? -1 : 1));
      const found = applications.map(({ kind, path }) => `${kind} ${path.slice(root.length)}`);
      return { applications, found, coverage: steps.at(-1)!.coverage! };
    },
  };
}
