import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, createSecureContext, type SecureContext } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { inParallel } from "../../../src/base/concurrency.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { NO_SESSION } from "../../../src/protocol/session-id.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { freePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { until } from "../../support/until.ts";

/** Enough for a drain of three seconds, which spans several checks. */
const DRAINED_SESSIONS = 500;
const TIMEOUT_MS = 240_000;

type Address = { readonly host: string; readonly port: number };

/** Returns the id of the server. A whole client would take several times the CPU time. */
async function openSession({ host, port }: Address, secureContext: SecureContext): Promise<number> {
  const socket = connect({ host, port, secureContext }).on("error", () => {});
  onTestFinished(() => void socket.destroy());
  const session = { sessionId: NO_SESSION, passwd: new Uint8Array(16), timeOut: TIMEOUT_MS };
  const request = encodeConnectRequest({ protocolVersion: 0, lastZxidSeen: 0, readOnly: false, ...session });
  socket.write(Buffer.of(0, 0, 0, request.length, ...request));
  const [response] = await once(socket, "data");
  return decodeConnectResponse(response.subarray(4)).record.sessionId.hi >>> 24;
}

test("the guide's HAProxy sends no client to a member that drains", { timeout: TIMEOUT_MS }, async () => {
  await using ensemble = await EnsembleProcesses.create("init");
  for (const member of ensemble.members)
    member.configure({ maxClientCnxns: 0, maxSessionTimeout: TIMEOUT_MS });
  await ensemble.startAll();
  const { production } = ensemble;
  await production.asAdmin("rule", "add", "identity", "x509:haproxy", "block");
  await production.asAdmin("certs", "client", "haproxy", "--dir", production.directory);
  const balancer = { host: "127.0.0.1", port: await freePort() };
  const guide = readFileSync(join(REPOSITORY, "docs/guides/ensemble.md"), "utf8");
  const config = /^# \/etc\/haproxy\/haproxy.cfg\n[^`]*/m
    .exec(guide)![0]
    .replace("bind :2281", `bind ${balancer.host}:${balancer.port}`)
    .replace("port 8443", `port ${production.adminPort}`)
    .replaceAll(/zk(\d):2281/g, `127.0.0.$1:${production.port}`)
    .replaceAll("/etc/haproxy/zookeeper", join(production.directory, "certs/haproxy"));
  const file = join(production.directory, "haproxy.cfg");
  writeFileSync(file, config);
  const haproxy = new RunningProgram(["/usr/sbin/haproxy", "-db", "-f", file]);
  for (const { sid } of ensemble.members) await haproxy.prints(new RegExp(`zk${sid} succeeded.*code: 200`));

  const secureContext = createSecureContext(production.pemOf("admin"));
  /** Opens sessions, and returns the ids of their servers. */
  const open = (address: Address, count: number): Promise<number[]> =>
    inParallel(Array.from({ length: count }), () => openSession(address, secureContext), 50);

  const leader = await ensemble.leader();
  const stopping = ensemble.members.find((member) => member !== leader)!;
  await open(stopping, DRAINED_SESSIONS);
  haproxy.output = "";
  const stopped = stopping.stop(60_000);
  await haproxy.prints(new RegExp(`zk${stopping.sid} failed.*code: 503.*DOWN`));
  expect(await open(balancer, 12)).not.toContain(stopping.sid);
  await stopped;
  expect(stopping.log()).toContain("releasing clients gradually");

  haproxy.output = "";
  stopping.launch();
  await haproxy.prints(new RegExp(`zk${stopping.sid} is UP`));
  await until("it gets clients again", async () => (await open(balancer, 1)).includes(stopping.sid), 60_000);
});
