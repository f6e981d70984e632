import { createSocket } from "node:dgram";
import dns from "node:dns";
import { once } from "node:events";
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect, connectLazily } from "../../../src/client/index.ts";
import { startTestEnsemble, type TestEnsemble } from "../../../src/testing/index.ts";
import { until } from "../../support/until.ts";

const NAME = "_zookeeper._tcp.menagerie.test";
const NXDOMAIN = 3;
const systemServers = dns.getServers();
const nameServer = createSocket("udp4");
let ensemble: TestEnsemble;
let ports: number[];
/** The ports of localhost that the record lists. Without any, the name does not exist. */
let listed: number[] = [];
let queries = 0;

nameServer.on("message", (query, peer) => {
  queries++;
  const questionEnd = query.indexOf(0, 12) + 5;
  const header = Buffer.from([
    ...query.subarray(0, 2),
    0x81,
    listed.length === 0 ? 0x80 | NXDOMAIN : 0x80,
    0,
    1,
    0,
    listed.length,
    0,
    0,
    0,
    0,
  ]);
  const answers = listed.map((port) =>
    Buffer.from([
      0xc0,
      12,
      0,
      33,
      0,
      1,
      0,
      0,
      0,
      0,
      0,
      17,
      0,
      0,
      0,
      0,
      port >> 8,
      port & 0xff,
      9,
      ...Buffer.from("localhost"),
      0,
    ]),
  );
  nameServer.send(
    Buffer.concat([header, query.subarray(12, questionEnd), ...answers]),
    peer.port,
    peer.address,
  );
});

beforeAll(async () => {
  await once(nameServer.bind(0, "127.0.0.1"), "listening");
  dns.promises.setServers([`127.0.0.1:${nameServer.address().port}`]);
  ensemble = await startTestEnsemble({ size: 3 });
  ports = ensemble.connectString.split(",").map((address) => Number(address.split(":")[1]));
});
afterAll(async () => {
  dns.promises.setServers(systemServers);
  nameServer.close();
  await ensemble.close();
});

it("takes the servers from the record, and moves its session when the record changes", async () => {
  listed = [ports[0]!];
  await using zk = await connect(`dns-srv://${NAME}/app`, { srvRefreshMs: 20 });
  await zk.createAll("/member", { mode: "ephemeral" });
  expect([zk.server, zk.chroot]).toEqual([`localhost:${ports[0]}`, "/app"]);
  listed = [ports[1]!];
  await until("the client is on the listed server", () => zk.server === `localhost:${ports[1]}`, 20_000);
  expect(await zk.ephemerals()).toEqual(["/member"]);
});

it("keeps its servers while the record cannot be resolved", async () => {
  listed = [ports[2]!];
  await using zk = await connect(`dns-srv://${NAME}`, { srvRefreshMs: 20 });
  listed = [];
  const before = queries;
  await until("lookups have failed", () => queries > before + 2, 20_000);
  await zk.sync();
  expect(zk.server).toBe(`localhost:${ports[2]}`);
});

it("queues calls until the record exists, and reports why it has no server", async () => {
  listed = [];
  const warnings: string[] = [];
  const log = { debug() {}, info() {}, warn: (_: object, message: string) => warnings.push(message) };
  await using zk = connectLazily(`dns-srv://${NAME}`, { srvRefreshMs: 20, log });
  const reply = zk.exists("/");
  await until("the failure is logged", () => warnings.length > 0, 20_000);
  expect(warnings).toEqual([expect.stringMatching(/SRV record .* cannot be resolved .*ENOTFOUND/)]);
  listed = ports;
  expect(await reply).not.toBeNull();
});

it.each(["dns-srv://", "dns-srv://a,b", "dns-srv://a:2181"])("rejects %s", (servers) => {
  expect(() => connectLazily(servers)).toThrow("must name one SRV record");
});
