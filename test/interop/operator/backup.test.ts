import { expect, onTestFinished, test } from "vitest";
import { CREATOR_ACL, connect, op, parseAcl, READ_ACL } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { freePort } from "../../support/free-port.ts";
import { type ServerKind, startServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { getCommand } from "../support/admin-answers.ts";
import { SUBJECT } from "../support/suite.ts";
import { walkTree } from "../support/tree-walk.ts";

const APACHE: ServerKind = "apache-3.9";
const ROOT = "root:root-s3cr3t";
const headers = { Authorization: `digest ${ROOT}` };

const adminAt = (port: number) => ({
  "admin.enableServer": true,
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": port,
});
const answers = (port: number) => until("the AdminServer answers", () => getCommand(port, "/ruok"), 60_000);
const call = (port: number, command: string, init: RequestInit = {}) =>
  fetch(`http://127.0.0.1:${port}/commands/${command}`, { headers, ...init });
// The snapshots are of other ensembles. Apache ignores the parameter.
const restore = (port: number, body: ArrayBuffer) =>
  call(port, "restore?allow_unrelated=true", { method: "POST", body });

async function standalone(kind: ServerKind) {
  const admin = await freePort();
  const subject = await startServerProcess(kind, { config: adminAt(admin) });
  onTestFinished(() => subject.dispose());
  await answers(admin);
  return { admin, port: subject.port };
}

async function ensembleOf(...kinds: ServerKind[]) {
  const admins: number[] = [];
  for (const _kind of kinds) admins.push(await freePort());
  const members = kinds.map((kind, at) => ({ kind, config: adminAt(admins[at]!) }));
  const ensemble = await EnsembleProcesses.start({ members }, 3);
  onTestFinished(() => ensemble.dispose());
  await Promise.all(admins.map(answers));
  return { ensemble, admins };
}

const portOf = ({ address }: { address: string }) => Number(address.split(":")[1]);

async function fill(port: number, top: string): Promise<void> {
  const zk = await connect(`127.0.0.1:${port}`, { auth: [{ scheme: "digest", auth: ROOT }] });
  await zk.create(top, { data: Buffer.alloc(900_000, top) });
  await zk.multi(Array.from({ length: 50 }, (_, at) => op.create(`${top}/größe-${at}`, { data: `${at}` })));
  await zk.set(`${top}/größe-1`, "changed");
  await zk.delete(`${top}/größe-2`);
  await zk.setAcl(`${top}/größe-3`, parseAcl("ip:127.0.0.1:ra"));
  await zk.setAcl("/", [...CREATOR_ACL, ...READ_ACL]);
  await zk.close();
}

/** Every znode with its data, ACL and stat, except for the list of members. */
async function dataOf(port: number) {
  const tree = await walkTree(port);
  tree.delete("/zookeeper/config");
  return tree;
}

test("each restores the other's snapshot, with the same responses and the same errors", async () => {
  const servers = await Promise.all([SUBJECT, APACHE].map(standalone));
  await Promise.all(servers.map(({ port }, at) => fill(port, `/of-${at}`)));
  const same = async (send: (admin: number, at: number) => Promise<Response>, status: number) => {
    const responses = await Promise.all(servers.map(({ admin }, at) => send(admin, at)));
    expect(responses.map((response) => response.status)).toEqual([status, status]);
    return responses;
  };
  const sameJson = async (responses: Response[]) =>
    expect(await responses[0]!.json()).toEqual(await responses[1]!.json());

  const rejections = { "digest root:wrong": 403, ip: 403, x509: 401, "nonsense x": 401, "digest a b": 401 };
  for (const [Authorization, status] of Object.entries(rejections)) {
    await sameJson(await same((admin) => call(admin, "snap", { headers: { Authorization } }), status));
    await sameJson(
      await same((admin) => call(admin, "restore", { method: "POST", headers: { Authorization } }), status),
    );
  }

  const trees = await Promise.all(servers.map(({ port }) => dataOf(port)));
  const snapshots = await same((admin) => call(admin, "snapshot?streaming=true"), 200);
  for (const name of ["last_zxid", "snapshot_size", "content-type"]) {
    expect(snapshots[0]!.headers.get(name), name).toBe(snapshots[1]!.headers.get(name));
  }
  const files = await Promise.all(snapshots.map((response) => response.arrayBuffer()));
  await sameJson(await same((admin, at) => restore(admin, files[1 - at]!), 200));
  for (const [at, { port }] of servers.entries()) expect(await dataOf(port)).toEqual(trees[1 - at]);
  await same((admin) => restore(admin, new ArrayBuffer(1)), 429);
});

test("a mixed ensemble rejects a restore, and its Apache member's snapshot seeds a new ensemble that survives kill -9", async () => {
  const mixed = await ensembleOf(APACHE, SUBJECT, SUBJECT);
  const apachePort = portOf(mixed.ensemble.member(1));
  await fill(apachePort, "/seed");
  const tree = await dataOf(apachePort);
  const file = await (await call(mixed.admins[0]!, "snapshot")).arrayBuffer();
  const refused = await restore(mixed.admins[2]!, file);
  expect([refused.status, await refused.text()]).toEqual([
    409,
    expect.stringContaining("Server 1 runs Apache"),
  ]);
  await mixed.ensemble.kill(1, 2, 3);

  const { ensemble, admins } = await ensembleOf(SUBJECT, SUBJECT, SUBJECT);
  await fill(portOf(ensemble.member(3)), "/replaced");
  await ensemble.kill(1);
  const restored = await restore(admins[2]!, file);
  expect(await restored.json()).toEqual({ last_zxid: expect.any(Number), command: "restore", error: null });
  await ensemble.kill(2, 3);
  await ensemble.startMembers(1, 2);
  ensemble.member(3).become(APACHE);
  await ensemble.startMembers(3);
  for (const member of ensemble.members) expect(await dataOf(portOf(member))).toEqual(tree);
});
