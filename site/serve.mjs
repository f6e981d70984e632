import { once } from "node:events";
import { createServer } from "node:http";
import sirv from "sirv";
import { OUTPUT } from "./paths.mjs";

/** Serves the built site on the loopback address. VitePress's own preview server listens on all addresses. */
export async function serve(port, base = "/") {
  const files = sirv(OUTPUT);
  const server = createServer((request, response) => {
    request.url = request.url.replace(base, "/");
    files(request, response);
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return server;
}
