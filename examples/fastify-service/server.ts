import type { AddressInfo } from "node:net";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import Fastify from "fastify";
import { CronCoordinator, liveConfig, PartitionWorker, ServiceDiscovery } from "menagerie/recipes";
import cron from "node-cron";
import { z } from "zod";
import { zookeeper } from "./client.ts";
import { processBatch, sendReport } from "./work.ts";

const { HOST = "127.0.0.1", PORT = "3000", SCHEDULE = "* * * * *" } = process.env;
const identifier = process.env.INSTANCE ?? `${hostname()}:${PORT}`;
const app = Fastify({ logger: true });
const onError = (error: unknown): void => app.log.error(error);
const onWarning = (warning: Error): void => app.log.warn(warning);
const zk = zookeeper(app.log);

// 1. Live configuration
const Settings = z.object({
  greeting: z.string().default("Hello"),
  pollMs: z.number().min(10).default(1000),
});
const config = await liveConfig(zk, "/shop/config", {
  schema: Settings,
  cacheFile: "cache/config.json",
  onError,
});
app.get("/hello", async () => `${config.value.greeting} from ${identifier}`);

// 2. Discovery
const services = new ServiceDiscovery(zk, "/shop/services", {
  cacheFile: "cache/services.json",
  whenEmpty: "last-known",
  onError,
  onWarning,
});
await services.start();
app.get("/relay", async (_request, reply) => {
  const peer = services.pick("shop");
  if (peer === undefined) return reply.code(503).send("No instance is registered");
  try {
    const response = await fetch(`http://${peer.address}:${peer.port}/hello`, {
      signal: AbortSignal.timeout(10_000),
    });
    return reply.code(response.status).send(await response.text());
  } catch (error) {
    // No complete response has arrived. An error status is not reported, because any instance might have sent it.
    services.noteError(peer);
    throw error;
  }
});

// 3. Sharded work
const worker = new PartitionWorker(zk, "/shop/outbox", {
  partitions: Array.from({ length: 64 }, (_, n) => `shard-${n}`),
  identifier,
  onError,
  onWarning,
  async handler(partition, hold) {
    const { signal, fencingToken } = hold;
    app.log.info({ partition, fencingToken }, "partition started");
    try {
      while (!signal.aborted) {
        await processBatch(partition, hold);
        await sleep(config.value.pollMs, undefined, { signal });
      }
    } finally {
      app.log.info({ partition, fencingToken }, "partition stopped");
    }
  },
});

// 4. A scheduled job
const jobs = new CronCoordinator(zk, "/shop/jobs", { identifier, graceMs: 5000, onError });
const report = cron.schedule(
  SCHEDULE,
  jobs.task(async ({ date }, hold) => {
    await sendReport(date, hold);
    app.log.info({ due: date }, "report sent");
  }),
  { name: "report", distributed: true, runCoordinator: jobs },
);
jobs.observe(report);

// 5. Start. Nothing here waits for the ensemble, so a service with cache files starts during an outage.
await app.listen({ host: HOST, port: Number(PORT) });
const { port } = app.server.address() as AddressInfo;
const stopping = new AbortController();
const { signal } = stopping;
const onStartError = (error: unknown): undefined => {
  if (!signal.aborted) throw error;
};
const registration = services.register({ name: "shop", address: HOST, port }, { signal }).catch(onStartError);
worker.start({ signal }).catch(onStartError);

// 6. Shutdown
async function stopServing(): Promise<void> {
  await (await registration)?.unregister();
  await sleep(2000); // Callers that have just picked this instance still get their response.
  await app.close();
}

async function shutDown(): Promise<void> {
  if (signal.aborted) return;
  stopping.abort();
  await report.stop();
  await Promise.all([stopServing(), worker.close(), jobs.close()]);
  await Promise.all([services.close(), config.close()]);
  await zk.close();
}
process.once("SIGTERM", shutDown);
process.once("SIGINT", shutDown);
