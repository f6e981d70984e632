import { gunzipSync } from "node:zlib";
import fastify from "fastify";
import { expect, onTestFinished, test } from "vitest";
import pages from "../../../src/dashboard/built-pages.ts";
import { addPageRoutes } from "../../../src/dashboard/page-routes.ts";

test("each file has its own tag, and is compressed only on request", async () => {
  const app = fastify();
  const files = { "chunks/a.js": "ä", "chunks/b.js": "b" };
  onTestFinished(() => {
    for (const name of Object.keys(files)) Reflect.deleteProperty(pages, name);
    return app.close();
  });
  addPageRoutes(app);
  const get = (name: string, headers = {}) => app.inject({ url: `/chunks/${name}.js`, headers });
  expect((await get("a")).statusCode).toBe(404);
  Object.assign(pages, files);
  const plain = await get("a");
  expect(plain).toMatchObject({
    body: "ä",
    headers: {
      "content-type": "text/javascript; charset=utf-8",
      vary: "accept-encoding",
      "cache-control": "no-cache",
    },
  });
  expect(gunzipSync((await get("a", { "accept-encoding": "br, gzip" })).rawPayload).toString()).toBe("ä");
  const cached = { "if-none-match": plain.headers.etag };
  expect([(await get("a", cached)).statusCode, (await get("b", cached)).body]).toEqual([304, "b"]);
});
