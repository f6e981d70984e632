import { createHash } from "node:crypto";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { FastifyInstance } from "fastify";
import { shared } from "../base/pacing.ts";

const FILES = {
  "index.html": "text/html",
  "dashboard.js": "text/javascript",
  "dashboard.css": "text/css",
  "icon.svg": "image/svg+xml",
};

/** Serves the static files. Each one is loaded and compressed at its first request. */
export function addPageRoutes(app: FastifyInstance): void {
  for (const [name, type] of Object.entries(FILES)) {
    const load = shared(Number.POSITIVE_INFINITY, () => loadFile(name));
    app.get(name === "index.html" ? "/" : `/${name}`, async (request, reply) => {
      const file = await load();
      if (file === undefined)
        return reply.code(404).send("The dashboard's pages are not built. Run npm run build.");
      reply
        .type(`${type}; charset=utf-8`)
        .headers({ etag: file.etag, "cache-control": "no-cache", vary: "accept-encoding" });
      if (request.headers["if-none-match"] === file.etag) return reply.code(304).send();
      if (!request.headers["accept-encoding"]?.includes("gzip")) return reply.send(file.text);
      return reply.header("content-encoding", "gzip").send(file.compressed);
    });
  }
}

async function loadFile(
  name: string,
): Promise<{ text: string; compressed: Buffer; etag: string } | undefined> {
  const text = (await import("./built-pages.ts")).default[name];
  if (text === undefined) return undefined;
  const etag = `W/"${createHash("sha256").update(text).digest("base64url")}"`;
  return { text, etag, compressed: await promisify(gzip)(text) };
}
