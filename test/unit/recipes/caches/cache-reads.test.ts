import { expect, test } from "vitest";
import { loadChildren } from "../../../../src/recipes/caches/cache-reads.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { znodeAt } from "../../../support/clients/replies.ts";

test("a wide load keeps each child's own data beside deleted and unreadable ones, in every part", async () => {
  const names = Array.from({ length: 1201 }, (_, n) => `${["OK", "NONODE", "NOAUTH"][n % 3]}-${n}`);
  const client = {
    async *childrenPages() {
      yield { children: names.slice(0, 1001), cursor: names[1001] };
      yield { children: names.slice(1001) };
    },
    getMany: async (paths: readonly string[]) =>
      paths.map((path) => {
        const code = /NO[A-Z]+/.exec(path)?.[0];
        return code ? { isOk: false, error: { code } } : { isOk: true, data: path };
      }),
  };
  const [kept, unreadable] = [new Map<string, unknown>(), [] as string[]];
  await loadChildren(
    idleClient(client),
    znodeAt("/p", { numChildren: names.length }),
    async (nodes) => {
      for (const { path, data } of nodes) kept.set(path, data);
    },
    (path) => unreadable.push(path),
    new Deadline("the test"),
  );
  const paths = (code: string) => names.filter((name) => name.startsWith(code)).map((name) => `/p/${name}`);
  expect(Object.fromEntries(kept)).toEqual(Object.fromEntries(paths("OK").map((path) => [path, path])));
  expect(unreadable.sort()).toEqual(paths("NOAUTH").sort());
});
