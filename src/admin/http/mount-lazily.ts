import type { FastifyInstance } from "fastify";

/**
 * Passes requests on to the dashboard or the API, which is loaded at the first of them. Fastify accepts no plugin once
 * it listens, so each has an instance of its own. That also keeps its hooks and parsers away from the commands.
 */
export function mountLazily(
  app: FastifyInstance,
  isItsPath: (path: string) => boolean,
  create: () => Promise<FastifyInstance>,
): void {
  let loading: Promise<FastifyInstance> | undefined;
  app.addHook("onRequest", async (request, reply) => {
    if (!request.is404 || !isItsPath(request.url.split("?")[0]!)) return;
    loading ??= create();
    const mounted = await loading;
    reply.hijack();
    mounted.routing(request.raw, reply.raw);
  });
  app.addHook("onClose", async () => {
    const mounted = await loading?.catch(() => undefined);
    await mounted?.close();
  });
}
