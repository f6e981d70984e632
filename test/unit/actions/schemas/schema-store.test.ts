import { expect, test } from "vitest";
import { readExisting, type SchemaStore } from "../../../../src/actions/schemas/schema-store.ts";

test("a folder whose listing may exceed the limit of a reply is not listed, however many files are written", async () => {
  const count = 100_000;
  const store: SchemaStore = {
    async names(_path, countMax) {
      if (count <= countMax) throw new Error("The reply exceeds replyBytesMax");
      return undefined;
    },
    read: async (paths) => paths.map((path) => (path === "/a/7.schema.json" ? "unreadable" : "missing")),
  };
  const paths = Array.from({ length: count }, (_, at) => `/a/${at}.schema.json`);
  expect([...(await readExisting(store, paths)).keys()]).toEqual(["/a/7.schema.json"]);
});
