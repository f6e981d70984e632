import { createHash } from "node:crypto";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

const FILES = {
  "index.html": "text/html",
  "dashboard.js": "text/javascript",
  "dashboard.css": "text/css",
  "icon.svg": "image/svg+xml",
};

type PageFile = Awaited<ReturnType<typeof loadFile>>;

/** Serves the static files. Each one is loaded and compressed at its first request. */
export function addPageRoutes(app: FastifyInstance): void {
  const loaded = new Map<string, Promise<PageFile>>();
  const send = async (name: string, type: string, request: FastifyRequest, reply: FastifyReply) => {
    const file = await loaded.getOrInsertComputed(name, () => loadFile(name));
    if (file === undefined) {
      loaded.delete(name);
      return reply
        .code(404)
        .send(name in FILES ? "The dashboard's pages are not built. Run npm run build." : "No such file.");
    }
    reply
      .type(`${type}; charset=utf-8`)
      .headers({ etag: file.etag, "cache-control": "no-cache", vary: "accept-encoding" });
    if (request.headers["if-none-match"] === file.etag) return reply.code(304).send();
    if (!request.headers["accept-encoding"]?.includes("gzip")) return reply.send(file.text);
    return reply.header("content-encoding", "gzip").send(file.compressed);
  };
  for (const [name, type] of Object.entries(FILES))
    app.get(name === "index.html" ? "/" : `/${name}`, (request, reply) => send(name, type, request, reply));
  // The scripts that the pages load on demand.
  app.get<{ Params: { name: string } }>("/chunks/:name", (request, reply) =>
    send(`chunks/${request.params.name}`, "text/javascript", request, reply),
  );
}

async function loadFile(
  name: string,
): Promise<{ text: string; compressed: Buffer; etag: string } | undefined> {
  const text = (await import("./built-pages.ts")).default[name];
  if (text === undefined) return undefined;
  const etag = `W/"${createHash("sha256").update(text).digest("base64url")}"`;
  return { text, etag, compressed: await promisify(gzip)(text) };
}
