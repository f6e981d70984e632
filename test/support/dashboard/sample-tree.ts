import { deflateSync, gzipSync } from "node:zlib";
import { type Client, CREATOR_ACL, type Data, op, READ_ACL } from "../../../src/client/index.ts";
import { LeaderLatch, Lock, ServiceDiscovery } from "../../../src/recipes/index.ts";
import { until } from "../until.ts";
import type { DashboardFixture } from "./dashboard-fixture.ts";

/** Alice alone may read /vault, and alone may change /config/limits. */
export const ALICE = { user: "alice", password: "alice-s3cr3t" };
export const HTML = "<img src=x onerror=alert(1)><script>alert(2)";
/** Names and data that must stay text, below /odd. */
export const ODD: Readonly<Record<string, Data>> = {
  [HTML]: `${HTML}</script>`,
  "invoice\u202egpj.exe": "\x1b[31mred\x1b[0m \u202eesrever",
  "שלום עולם": "مرحبا بالعالم",
  "100% #?&": "percent",
  ["long".repeat(500)]: "a long name",
  megabyte: "x".repeat(1_000_000),
  empty: "",
  null: null,
};

const json = JSON.stringify;
const broker = (id: number) =>
  json({ endpoints: [`SSL://kafka-${id}:9093`], rack: `zone-${id}`, version: 5 });
const replica = (node: number, leader?: string) => ({
  node_name: `solr-${node}:8983_solr`,
  state: "active",
  leader,
});

/** The znodes of Kafka, Solr, HBase and ClickHouse are written here in those programs' layouts, not by the programs. */
const PERSISTENT: Readonly<Record<string, Data>> = {
  "/config/checkout":
    '{\n  "currency": "EUR",\n  "retries": 3,\n  "merchant": 9007199254740993,\n  "providers": ["card", "sepa"]\n}\n',
  "/config/logging.xml": '<logging><root level="info"/><file>app.log</file></logging>',
  "/config/routes.gz": gzipSync('{"route":"unpacked"}'),
  "/config/counter": Buffer.from("00000000000f4241", "hex"),
  "/config/greeting": Buffer.from("aced00057400074772c3bcc39f65", "hex"),
  "/kafka/brokers/topics/orders": json({ version: 3, partitions: { 0: [1, 2], 1: [2, 1] } }),
  "/kafka/brokers/topics/orders/partitions/0/state": json({ leader: 1, isr: [1, 2] }),
  "/kafka/brokers/topics/orders/partitions/1/state": json({ leader: 2, isr: [2] }),
  "/solr/collections/books/state.json": deflateSync(
    json({
      books: { shards: { shard1: { replicas: { core_node1: replica(1, "true"), core_node2: replica(2) } } } },
    }),
  ),
  "/hbase/hbaseid": "",
  "/clickhouse/hits/metadata": "metadata format version: 1",
  "/clickhouse/hits/log/log-0000000041": "",
  "/clickhouse/hits/replicas/ch-1/log_pointer": "42",
  "/clickhouse/hits/replicas/ch-2/log_pointer": "25",
  "/clickhouse/hits/replicas/ch-2/queue/queue-0000000001": "",
  ...Object.fromEntries(Object.entries(ODD).map(([name, data]) => [`/odd/${name}`, data])),
};

const EPHEMERAL: Readonly<Record<string, Data>> = {
  "/kafka/brokers/ids/1": broker(1),
  "/kafka/brokers/ids/2": broker(2),
  "/kafka/controller": json({ version: 2, brokerid: 2 }),
  "/solr/live_nodes/solr-1:8983_solr": "",
  "/hbase/master": Buffer.from("\xff\0\0\0\x02idPBUF\n\x0b\n\x04hb-1\x10\x80\x7d\x18\x01", "latin1"),
  "/hbase/rs/hb-2,16020,1700000000000": "",
  "/clickhouse/hits/replicas/ch-1/is_active": "",
};

/** The sessions behind the sample tree. */
export interface SampleClients {
  readonly alice: Client;
  /** In the order of their queue at /locks/billing. The first one also leads /scheduler. */
  readonly workers: readonly Client[];
}

/** Fills an ensemble with something for each view of the dashboard. */
export async function createSampleTree(fixture: DashboardFixture): Promise<SampleClients> {
  const alice = await fixture.client({
    auth: [{ scheme: "digest", auth: `${ALICE.user}:${ALICE.password}` }],
  });
  for (const [path, data] of Object.entries(PERSISTENT)) await alice.createAll(path, { data });
  for (const [path, data] of Object.entries(EPHEMERAL))
    await alice.createAll(path, { data, mode: "ephemeral" });
  await alice.create("/vault", { data: "for Alice only", acl: CREATOR_ACL });
  await alice.create("/config/limits", { data: "100", acl: [...CREATOR_ACL, ...READ_ACL] });
  const workers: Client[] = [];
  for (const number of [1, 2, 3]) {
    const worker = await fixture.client();
    const id = `worker-${number}`;
    workers.push(worker);
    // The wait fails when the fixture closes its clients.
    const onError = () => undefined;
    new Lock(worker, "/locks/billing", { data: id }).acquire().catch(onError);
    new LeaderLatch(worker, "/scheduler", { id, onError }).start();
    const services = await new ServiceDiscovery(worker, "/services", { onError }).start();
    await services.register({ name: "web", address: `web-${number}`, port: 8443 });
    for (const path of ["/locks/billing", "/scheduler"])
      await until(
        `${id} in ${path}`,
        async () => (await worker.exists(path))?.numChildren === number,
        60_000,
      );
  }
  return { alice, workers };
}

/** Creates 100,000 children of /jobs, and the rest of `total` in groups of 1,000 below /tenants. */
export async function createMany(client: Client, total: number): Promise<void> {
  await client.multi([op.create("/jobs"), op.create("/tenants")]);
  for (let start = 0; start < total; start += 1000) {
    const parent = start < 100_000 ? "/jobs" : (await client.create(`/tenants/tenant-${start / 1000}`)).path;
    await client.multi(
      Array.from({ length: 1000 }, (_, at) =>
        op.create(`${parent}/job-${String(start + at).padStart(6, "0")}`),
      ),
    );
  }
}
